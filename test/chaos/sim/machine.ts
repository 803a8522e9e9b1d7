import { Choices } from '../../../chaos/sim/choices.ts';
import { EventLoop, Incarnation } from '../../../chaos/sim/event-loop.ts';
import { Platter } from '../../../chaos/sim/platform/platter.ts';
import { SimDisk } from '../../../chaos/sim/platform/sim-disk.ts';

/** One simulated disk with a directory `/d`, whose every crash ends the process that uses it. */
export class Machine {
  readonly loop = new EventLoop();
  readonly choices: Choices;
  readonly platter: Platter;
  disk: SimDisk;
  #incarnation = new Incarnation();

  constructor(seed: number) {
    this.choices = new Choices(seed);
    this.platter = new Platter(this.choices.stream('disk'));
    this.platter.onCrash = () => {
      this.#incarnation.alive = false;
    };
    this.disk = new SimDisk(this.platter, this.#incarnation, this.loop);
    this.disk.makeDirectory('/d');
  }

  /** Ends the process if it is still running, and starts a new one. */
  restart(): SimDisk {
    this.#incarnation.alive = false;
    this.#incarnation = new Incarnation();
    this.platter.crashIn = Infinity;
    this.disk = new SimDisk(this.platter, this.#incarnation, this.loop);
    return this.disk;
  }

  losePower(): SimDisk {
    this.platter.losePower();
    return this.restart();
  }
}
