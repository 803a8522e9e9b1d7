import { send } from '../../../src/gateway/operations/send.ts';
import { prepareRequest } from '../../../src/gateway/validate/prepare.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { unassigned } from '../../../src/gateway/operations/records.ts';
import type { SendRequest, SendResult } from '../../../src/store/api.ts';
import { checkPack } from '../../../src/gateway/validate/check-pack.ts';
import { producerBytes } from '../../../src/model/message/pack/layout.ts';
import { PackWriter } from '../../../src/model/message/pack/pack-writer.ts';
import { messageIdOf, type MessageStamp } from '../../client/messages.ts';
import { HistoryProcess } from '../../history/recorder.ts';
import type { Stream } from '../choices.ts';
import { wallMsAt } from '../platform/sim-clock.ts';
import type { SimTopic } from './topic.ts';
import type { SimHistory } from './history.ts';
import { call, type RpcDeps } from './rpc.ts';
import type { NextTraits } from './stamps.ts';
import { LeaderGuess } from './target.ts';

interface ProducerPlan {
  readonly name: string;
  readonly topic: string;
  readonly type: SimTopic['type'];
  readonly isMultiGroup: boolean;
  readonly nextTraits: NextTraits;
  readonly bodyBytes: number;
  readonly servers: () => readonly string[];
  /** Mean pause between two sends, ms. */
  readonly pauseMs: number;
  readonly batchMax: number;
  readonly attemptMs: number;
  readonly sendMs: number;
  /** The fraction of sends that the client does not retry, so that their first refusal is final. */
  readonly noRetryShare: number;
}

/** The state of a send across its attempts. */
interface Attempt {
  readonly deadlineUs: number;
  /** Whether an earlier attempt may have taken effect. */
  readonly unknown: boolean;
  readonly attempts: number;
}

/** Sends batches one at a time, and retries each with the same ids until it succeeds or times out. */
export class SimProducer {
  readonly #deps: RpcDeps;
  readonly #plan: ProducerPlan;
  readonly #random: Stream;
  readonly #process: HistoryProcess;
  readonly #guess: LeaderGuess;
  #seq = 0;
  #stopped = false;
  #open = false;
  /** Whether this producer sends packs instead of single messages. */
  readonly #packs: boolean;

  constructor(deps: RpcDeps & { history: SimHistory }, plan: ProducerPlan, random: Stream) {
    this.#deps = deps;
    this.#plan = plan;
    this.#random = random;
    this.#process = new HistoryProcess(deps.history, 'p');
    this.#guess = new LeaderGuess(plan.servers, random);
    this.#packs = plan.type === 'NORMAL' && deps.choices.stream(`packs of ${plan.name}`).chance(0.5);
    this.#rest();
  }

  /** Whether a send is in flight. */
  get busy(): boolean {
    return this.#open;
  }

  stop(): void {
    this.#stopped = true;
  }

  #rest(): void {
    const { loop } = this.#deps;
    loop.schedule(this.#random.below(2000 * this.#plan.pauseMs), undefined, () => this.#begin());
  }

  #begin(): void {
    if (this.#stopped) return;
    const count = this.#random.between(1, this.#plan.batchMax);
    const { id } = this.#process;
    const values = Array.from({ length: count }, () => messageIdOf(id, this.#seq++));
    const { now } = this.#deps.loop;
    const { stamp, fields } = this.#plan.nextTraits(this.#random, now);
    this.#process.begin('send', { v: values, ...fields });
    this.#open = true;
    const group = this.#packs ? this.#pack(values) : prepare(stamp, values, wallMsAt(now));
    const { sendMs, noRetryShare, name } = this.#plan;
    const once = noRetryShare > 0 && this.#deps.choices.stream(`impatience of ${name}`).chance(noRetryShare);
    const deadlineUs = this.#deps.loop.now + (once ? 0 : sendMs * 1000);
    this.#attempt(group, { deadlineUs, unknown: false, attempts: 1 });
  }

  #pack(values: readonly string[]): SendRequest {
    const { name, topic } = this.#plan;
    const producer = Buffer.from(name.padEnd(producerBytes));
    const writer = new PackWriter({ topic, producer, firstNumber: this.#seq - values.length, bornMs: 0 });
    for (const value of values) writer.append({ body: Buffer.from(value.padEnd(this.#plan.bodyBytes)) });
    const records = writer.finish();
    checkPack(records, 0);
    return { topic, records, count: values.length };
  }

  #attempt(group: SendRequest, so: Attempt): void {
    const to = this.#guess.get();
    const { name, attemptMs, isMultiGroup } = this.#plan;
    // Only clients that send packs set this flag.
    const isFirstAttempt = this.#packs && !so.unknown;
    const records = unassigned(group.records);
    call<SendResult>(
      this.#deps,
      {
        client: name,
        to,
        timeoutMs: attemptMs,
        isFirstAttempt,
        // Such an attempt is diverted without a duplicate check. Deduplication alone must cope with all other late attempts.
        expires: isFirstAttempt && isMultiGroup,
        request: (leader, reply) => leader.run(send, { ...group, records }, reply),
      },
      (result) => {
        if (result.kind === 'timeout') {
          this.#guess.onTimeout();
          return this.#again(group, { ...so, unknown: true }, 'timeout');
        }
        const { outcome, hint } = result;
        if (outcome.kind === 'done')
          return this.#stored(placesOf(outcome.value, group.count), to, so.attempts);
        this.#guess.onHint(hint);
        const unknown = so.unknown || outcome.kind === 'unknown';
        this.#again(group, { ...so, unknown }, outcome.kind === 'refused' ? outcome.code : 'unknown');
      },
    );
  }

  #stored({ queueIds, queueOffsets }: SendResult, node: string, attempts: number): void {
    // A delayed message has no position yet.
    const reported = (places: readonly number[]): number[] =>
      this.#plan.type === 'DELAY' ? places.map(() => -1) : [...places];
    this.#process.ok({ k: reported(queueIds), off: reported(queueOffsets), attempts }, node);
    this.#end();
  }

  /** Retries or ends the send. It fails only if every attempt was refused, because an unknown attempt may still take effect. */
  #again(group: SendRequest, so: Attempt, why: string): void {
    const { loop } = this.#deps;
    if (loop.now < so.deadlineUs) {
      loop.schedule(1000 * this.#random.between(2, 40), undefined, () =>
        this.#attempt(group, { ...so, attempts: so.attempts + 1 }),
      );
      return;
    }
    if (so.unknown) this.#process.info(why, { attempts: so.attempts });
    else this.#process.fail(why);
    this.#end();
  }

  #end(): void {
    this.#open = false;
    this.#rest();
  }
}

function prepare(stamp: MessageStamp, values: readonly string[], nowMs: number): SendRequest {
  const prepared = prepareRequest(stamp.request(values), { namespace: '', nowMs });
  assert(prepared.ok, 'the simulated producer sends well-formed messages');
  return prepared;
}

/** Expands a pack's response, which has only the first message's position, to consecutive positions. */
function placesOf({ queueIds, queueOffsets }: SendResult, count: number): SendResult {
  if (queueIds.length === count) return { queueIds, queueOffsets };
  const [queueId = 0] = queueIds;
  const [first = 0] = queueOffsets;
  return {
    queueIds: Array.from({ length: count }, () => queueId),
    queueOffsets: Array.from({ length: count }, (_, i) => first + i),
  };
}
