// rhea does not support transactions (AMQP 1.0, part 4). This file adds what they need through rhea's internal methods.
import type { Container, Sender, Session, Typed } from 'rhea';

export const descriptors = {
  accepted: 0x24,
  coordinator: 0x30,
  declare: 0x31,
  discharge: 0x32,
  declared: 0x33,
  transactionalState: 0x34,
} as const;

const amqpValueDescriptor = Buffer.of(0x00, 0x53, 0x77);
const transferStateField = 7;
const coordinatorName = 'coordinator';

interface Disposition {
  readonly role: boolean;
  readonly first: number;
  readonly last: number | null | undefined;
  readonly settled: boolean;
  readonly state?: Typed;
}

interface Internals {
  output(
    performative: { name?: string; delivery_id?: number; target?: Typed; value: unknown[] },
    payload?: Buffer,
  ): void;
  on_attach(frame: { performative: { name: string; target: unknown } }): void;
  on_disposition(frame: { performative: Disposition }): void;
}

/** A delivery state, such as `accepted`. */
export interface DeliveryState {
  readonly descriptor: number;
  readonly fields: readonly Typed[];
}

interface Transfer {
  readonly state: Typed | undefined;
  readonly resolve: (outcome: DeliveryState) => void;
}

/** A rhea session that can attach a transaction coordinator, and send and receive the delivery states of transactions. */
export class RheaSession {
  readonly #rhea: Container;
  readonly #session: Session;
  /** The transfers that have no outcome yet, by delivery id. */
  readonly #transfers = new Map<number, Transfer>();

  constructor(rhea: Container, session: Session) {
    if (!hasInternals(session))
      throw new Error('the amqp workload does not support this version of rhea; install rhea@3');
    this.#rhea = rhea;
    this.#session = session;
    const output = session.output.bind(session);
    const onAttach = session.on_attach.bind(session);
    const onDisposition = session.on_disposition.bind(session);
    session.output = (performative, payload) => {
      if (performative.name === coordinatorName)
        performative.target = this.described(
          'coordinator',
          rhea.types.wrap_symbol('amqp:local-transactions'),
        );
      if (performative.delivery_id !== undefined)
        performative.value[transferStateField] = this.#transfers.get(performative.delivery_id)?.state;
      output(performative, payload);
    };
    // rhea would log an error for each target and delivery state that it does not know.
    session.on_attach = (frame) => {
      if (frame.performative.name === coordinatorName) frame.performative.target = undefined;
      onAttach(frame);
    };
    session.on_disposition = ({ performative }) => {
      const { role, first, last, settled } = performative;
      this.#resolve(performative);
      onDisposition({ performative: { role, first, last, settled } });
    };
  }

  described(type: keyof typeof descriptors, ...fields: unknown[]): Typed {
    return this.#rhea.types.wrap_described(fields, descriptors[type]);
  }

  openCoordinator(): Sender {
    const source = { outcomes: ['amqp:accepted:list', 'amqp:rejected:list'] };
    return this.#session.open_sender({ name: coordinatorName, source });
  }

  /** Sends a message and resolves with its outcome. The promise stays pending if the connection closes first. */
  transfer(
    sender: Sender,
    body: string | Typed,
    state?: Typed,
    messageGroup?: string,
  ): Promise<DeliveryState> {
    const { id } =
      typeof body === 'string'
        ? sender.send({ durable: true, body, ...(messageGroup !== undefined && { group_id: messageGroup }) })
        : sender.send(this.#encodeRequest(body), undefined, 0);
    return new Promise((resolve) => this.#transfers.set(id, { state, resolve }));
  }

  /** rhea would replace the request's descriptor with that of the amqp-value section, so it encodes only the request. */
  #encodeRequest(request: Typed): Buffer {
    const body = { collect_sections: (sections: Typed[]) => sections.splice(0, sections.length, request) };
    return Buffer.concat([amqpValueDescriptor, this.#rhea.message.encode({ body })]);
  }

  #resolve({ role: isFromReceiver, first, last, state }: Disposition): void {
    if (!isFromReceiver) return;
    for (let id = first; id <= (last ?? first); id++) {
      this.#transfers.get(id)?.resolve(outcomeOf(state));
      this.#transfers.delete(id);
    }
  }
}

function outcomeOf(state: { descriptor?: { value: number }; value: Typed[] } | undefined): DeliveryState {
  if (state?.descriptor === undefined) return { descriptor: 0, fields: [] };
  const {
    descriptor: { value: descriptor },
    value: fields,
  } = state;
  return descriptor === descriptors.transactionalState ? outcomeOf(fields[1]) : { descriptor, fields };
}

function hasInternals(session: Session): session is Session & Internals {
  return ['output', 'on_attach', 'on_disposition'].every((method) => method in session);
}
