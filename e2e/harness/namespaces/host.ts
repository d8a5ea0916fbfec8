/** A test host. It sees the system's programs and this repository read-only, and its own disk. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { redoubtProgram } from "../../../tooling/setup/scratch.mjs";
import { COMMAND_LIMIT_MS, CommandLine } from "../cluster.ts";
import { type CommandOptions, type Ended, outputOf, type Running, startCommand } from "../command.ts";
import { nodeOf } from "../local-cluster.ts";
import { type Layout, Namespaces } from "./namespaces.ts";
import { addressOf, type Switch } from "./switch.ts";
import { type ForwardOptions, Tunnels } from "./tunnels.ts";

export class Host extends CommandLine {
  readonly name: string;
  readonly number: number;
  readonly address: string;
  /** The host's only lasting folder. The test sees it at the same path, and other hosts do not see it. */
  readonly disk: string;
  /** `disk/data`, the default data folder of `redoubt` on this host. */
  readonly data: string;
  /** Variables for every later command. */
  readonly environment: Record<string, string>;
  /** The command line that is installed on this host. */
  program = redoubtProgram;
  readonly #layout: Layout;
  readonly #switch: Switch;
  readonly #tunnels = new Tunnels(() => this.#namespaces);
  #namespaces: Namespaces | undefined;

  constructor(number: number, layout: Layout, networkSwitch: Switch, environment: Record<string, string>) {
    super();
    this.name = layout.hostName;
    this.number = number;
    this.address = addressOf(number);
    this.disk = layout.disk;
    this.data = join(layout.disk, "data");
    this.environment = { HOME: join(layout.disk, "home"), REDOUBT_DATA: this.data, ...environment };
    this.#layout = layout;
    this.#switch = networkSwitch;
  }

  get isUp(): boolean {
    return this.#namespaces !== undefined;
  }

  /** Starts the host with its disk and no running programs. */
  async boot(): Promise<void> {
    if (this.#namespaces) throw new Error(`${this.name} is already up`);
    mkdirSync(join(this.disk, "home"), { recursive: true, mode: 0o755 });
    this.#namespaces = await Namespaces.open(this.#layout);
    await this.#switch.plug(this.number, this.#namespaces);
  }

  /** A power cut. The cable goes first, so peers see no connection close. Writes in the page cache are not lost. */
  async kill(): Promise<void> {
    const namespaces = this.#namespaces;
    this.#namespaces = undefined;
    this.#tunnels.interrupt();
    await this.#switch.unplug(this.number).finally(() => namespaces?.close());
  }

  /** Kills the host and empties its disk. */
  async wipe(): Promise<void> {
    await this.kill();
    rmSync(this.disk, { recursive: true, force: true });
  }

  /** Starts a program as root, without a timeout. */
  start(words: readonly string[], options: CommandOptions = {}): Running {
    if (!this.#namespaces) throw new Error(`${this.name} is off`);
    const environment = { ...this.environment, ...options.environment };
    return startCommand([...this.#namespaces.enter, ...words], { limitMs: 0, ...options, environment });
  }

  run(words: readonly string[], options: CommandOptions = {}): Promise<Ended> {
    return this.start(words, { limitMs: 240_000, ...options }).ended;
  }

  /** Returns the script's output. Rejects if it fails. */
  shell(script: string, options: CommandOptions = {}): Promise<string> {
    return outputOf(
      `${this.name}: ${script}`,
      this.start(["/bin/sh", "-ec", script], { limitMs: 240_000, ...options }),
    );
  }

  command(args: readonly string[], options?: CommandOptions): Promise<Ended> {
    return this.run([nodeOf(join(this.program, "../../../..")), this.program, ...args], {
      limitMs: COMMAND_LIMIT_MS,
      ...options,
    });
  }

  /** Returns a port on the test's loopback whose connections this host passes on to `port`. It outlasts a reboot. */
  forward(port: number, options: ForwardOptions = {}): Promise<number> {
    return this.#tunnels.forward(port, options);
  }

  /** Offers a server of the test, on its loopback, at this host's address until the host is killed. */
  expose(port: number, localPort: number): Promise<void> {
    return this.#tunnels.expose(this.address, port, localPort);
  }

  async close(): Promise<void> {
    this.#tunnels.close();
    await this.kill();
  }
}
