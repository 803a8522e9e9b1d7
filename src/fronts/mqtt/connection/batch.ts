import { randomBytes } from 'node:crypto';
import type { PublishedMessage } from '../../../model/mqtt/message.ts';
import type { SessionChange, StepRequest, StepResult } from '../../../model/sessions/requests.ts';
import { sessionField } from '../delivery/contracts.ts';
import type { Problem, Publish } from '../wire/packets.ts';
import { encodePacketIds } from './packet-ids.ts';
import { problems, publishProblem } from './problems.ts';
import { withSender, type SendEncoder } from './sends.ts';
import type { Save, Submitter, Work } from './work.ts';

export type Step = Pick<StepRequest, 'key' | 'conditions' | 'sends' | 'changes'>;

/** The state that a connection will have once the step is committed. */
interface Draft {
  isHalted: boolean;
  /** Set if the step changes the packet ids that await PUBREL. */
  incoming: Set<number> | undefined;
  close: number | undefined;
}

/** The work of one step. If the leader objects to some of the work, the batch builds another step without it. */
export class Batch {
  readonly #encoder: SendEncoder;
  readonly #submitters: readonly Submitter[];
  readonly #works: Work[];
  /** The index of the work behind each message of the latest step. */
  #messages: number[] = [];
  /** The index of the work behind each change of the latest step, or the connection whose packet ids the change stores. */
  #changes: (number | Submitter)[] = [];

  /** @param submitters the submitter of each element of `works` */
  constructor(encoder: SendEncoder, submitters: readonly Submitter[], works: Work[]) {
    this.#encoder = encoder;
    this.#submitters = submitters;
    this.#works = works;
  }

  get size(): number {
    return this.#works.length;
  }

  build(): Step {
    for (;;) {
      const step = this.#tryBuild();
      if (step !== undefined) return step;
    }
  }

  /** Removes the work that the leader objected to. Returns false if there was none, which means that the step was stored. */
  exclude(step: Step, { stale, oversizedChanges, oversizedRetained }: StepResult): boolean {
    if (stale.length + oversizedChanges.length + oversizedRetained.length === 0) return false;
    const epochs = new Set(stale.map((ref) => ref.epoch));
    for (const submitter of this.#submitters) if (epochs.has(submitter.ref.epoch)) submitter.markStale();
    for (const index of oversizedChanges) {
      const source = this.#changes[index];
      if (typeof source === 'number') this.#excludeSave(source);
      else source?.halt(problems.sessionTooLarge);
    }
    for (const { send, index } of oversizedRetained) {
      const before = step.sends.slice(0, send).reduce((sum, { count }) => sum + count, 0);
      this.#refuse(before + index, problems.retainedFull);
    }
    return true;
  }

  /** Refuses all messages of the latest step. */
  refuseMessages(problem: Problem): void {
    for (const message of this.#messages.keys()) this.#refuse(message, problem);
  }

  complete(): void {
    this.#forEach((submitter, work) => submitter.complete(work));
  }

  /** Returns undefined if it had to refuse invalid messages, which changes the rest of the step. */
  #tryBuild(): Step | undefined {
    const drafts = new Map<Submitter, Draft>();
    const messages: PublishedMessage[] = [];
    const changes: SessionChange[] = [];
    this.#messages = [];
    this.#changes = [];
    const addChange = (submitter: Submitter, change: Save['change'], source: number | Submitter): void => {
      changes.push({ ...submitter.ref, ...change });
      this.#changes.push(source);
    };
    this.#forEach((submitter, work, index) => {
      if (submitter.isStale) return;
      let draft = drafts.get(submitter);
      if (draft === undefined) {
        draft = { isHalted: submitter.isHalted, incoming: undefined, close: undefined };
        drafts.set(submitter, draft);
      }
      if (work.type === 'save') {
        if (work.change.close !== undefined) draft.close = index;
        else if (work.isOversized !== true) addChange(submitter, work.change, index);
      } else if (draft.isHalted) return;
      else if (work.type === 'refused')
        draft.isHalted = !isDuplicate(work.packet, submitter, draft) && submitter.closesOnRefusal(work);
      else if (work.type !== 'publish') changeIncoming(submitter, draft).delete(work.id);
      else if (!isDuplicate(work, submitter, draft)) {
        if (work.qos === 2) changeIncoming(submitter, draft).add(work.id);
        messages.push(withSender(work, submitter.ref.name));
        this.#messages.push(index);
      }
    });
    for (const [submitter, { incoming, close }] of drafts) {
      if (incoming !== undefined && submitter.isPersistent)
        addChange(submitter, { fields: incomingField(incoming) }, submitter);
      if (close === undefined) continue;
      const work = this.#works[close];
      if (work?.type === 'save') addChange(submitter, work.change, close);
    }
    const prepared = this.#encoder.encode(messages);
    if (prepared.kind === 'done') {
      const conditions = [...drafts.keys()].map((submitter) => submitter.ref);
      return { key: randomBytes(16), conditions, sends: prepared.value, changes };
    }
    const refusals = messages.map((message) => this.#encoder.check(message));
    if (refusals.every((refusal) => refusal === undefined)) this.refuseMessages(publishProblem(prepared));
    for (const [message, refusal] of refusals.entries())
      if (refusal !== undefined) this.#refuse(message, publishProblem(refusal));
    return undefined;
  }

  #forEach(visit: (submitter: Submitter, work: Work, index: number) => void): void {
    this.#works.forEach((work, index) => {
      const submitter = this.#submitters[index];
      if (submitter !== undefined) visit(submitter, work, index);
    });
  }

  #refuse(message: number, problem: Problem): void {
    const index = this.#messages[message] ?? -1;
    const packet = this.#works[index];
    if (packet?.type === 'publish') this.#works[index] = { type: 'refused', packet, problem };
  }

  /** A close must take effect, so it only loses its progress. The session then resumes at its previous position. */
  #excludeSave(index: number): void {
    const save = this.#works[index];
    if (save?.type !== 'save') return;
    this.#works[index] =
      save.change.close === undefined ? { ...save, isOversized: true } : withoutProgress(save);
  }
}

export function withoutProgress(save: Save): Save {
  const { position: _position, followsMark: _followsMark, fields: _fields, ...change } = save.change;
  return { ...save, change };
}

function isDuplicate({ qos, id }: Publish, submitter: Submitter, draft: Draft): boolean {
  return qos === 2 && (draft.incoming ?? submitter.incoming)?.has(id) === true;
}

function changeIncoming(submitter: Submitter, draft: Draft): Set<number> {
  return (draft.incoming ??= new Set(submitter.incoming));
}

function incomingField(ids: ReadonlySet<number>): (Buffer | undefined)[] {
  const fields = Array.from<Buffer | undefined>({ length: sessionField.incoming });
  return [...fields, encodePacketIds(ids)];
}
