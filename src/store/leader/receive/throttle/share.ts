/** What one leader reports to the others about its part of a limit. */
export interface Claim {
  /** How much of the limit the leader could use. */
  readonly wanted: number;
  /** The leader uses no more than this until it has reported a higher claim. */
  readonly claimed: number;
  /** Decides who gets the units that cannot be divided evenly. The lowest number comes first. */
  readonly turn: number;
}

export interface NamedClaim extends Claim {
  readonly brokerGroup: string;
}

/** After this many rounds, a leader passes its turn on if another leader has nothing. */
const roundsPerTurn = 8;
/** The factor by which a leader's demand shrinks in each round in which its consumers did not wait. */
const decay = 0.8;

/**
 * One broker group's part of a limit that several broker groups enforce together (S177). In each round, a leader first publishes
 * its claim, then reads the claims of the others, and uses only what those leave. Of two leaders that raise their claims
 * concurrently, at least one therefore sees the other's. Nothing is stored, because a new leader starts with nothing.
 */
export class Share {
  /** Set when a consumer has waited for this limit since the last round. */
  isShort = false;
  readonly #brokerGroup: string;
  #others: readonly NamedClaim[] = [];
  #wanted = 0;
  #target = 0;
  #granted = 0;
  #turn = 0;
  #rounds = 0;

  constructor(brokerGroup: string) {
    this.#brokerGroup = brokerGroup;
  }

  /** Returns how much of the limit this leader may use. The limit may have been lowered since the last round. */
  usable(limit: number): number {
    const left = this.#others.reduce((rest, { claimed }) => rest - claimed, limit);
    return Math.max(0, Math.min(this.#granted, left));
  }

  claim(inUse: number): Claim {
    return { wanted: this.#wanted, claimed: Math.max(this.#target, inUse), turn: this.#turn };
  }

  /** Starts a round, by choosing the claim from the demands that the previous round has found. */
  propose(limit: number, inUse: number): void {
    const wanted = this.isShort
      ? Math.max(2 * Math.max(this.#wanted, this.#target), Math.ceil(limit / 10))
      : Math.floor(this.#wanted * decay);
    this.#wanted = Math.min(limit, Math.max(wanted, inUse));
    this.isShort = false;
    this.#passTurn();
    const own = { brokerGroup: this.#brokerGroup, ...this.claim(inUse) };
    this.#target = fairPart(limit, own, this.#others);
    this.#granted = Math.min(this.#granted, this.#target);
  }

  /** Ends a round with the claims that were read after `propose`. */
  confirm(others: readonly NamedClaim[]): void {
    this.#others = others;
    this.#granted = this.#target;
  }

  #passTurn(): void {
    const others = this.#others;
    const isAwaited = others.some(({ wanted, claimed }) => wanted > 0 && claimed === 0);
    this.#rounds = isAwaited && this.#granted > 0 ? this.#rounds + 1 : 0;
    if (this.#rounds >= roundsPerTurn)
      this.#turn = Math.max(this.#turn, ...others.map(({ turn }) => turn)) + 1;
  }
}

/** Divides a limit by max-min fairness, and then divides the unclaimed remainder evenly. */
function fairPart(limit: number, own: NamedClaim, others: readonly NamedClaim[]): number {
  const all = [own, ...others].toSorted(
    (a, b) => a.turn - b.turn || (a.brokerGroup < b.brokerGroup ? -1 : 1),
  );
  const spare = limit - all.reduce((sum, { wanted }) => sum + wanted, 0);
  if (spare >= 0) return own.wanted + evenPart(spare, all.indexOf(own), all.length);
  let [left, unmet] = [limit, all];
  for (const claim of all.toSorted((a, b) => a.wanted - b.wanted)) {
    if (claim.wanted * unmet.length > left) break;
    if (claim === own) return own.wanted;
    left -= claim.wanted;
    unmet = unmet.filter((other) => other !== claim);
  }
  return evenPart(left, unmet.indexOf(own), unmet.length);
}

function evenPart(total: number, index: number, parts: number): number {
  return Math.floor(total / parts) + (index < total % parts ? 1 : 0);
}
