/**
 * The console's single connection to the feed. It tracks the number of the last event and requests everything after it
 * on each (re)connect, so a disconnect neither loses nor repeats events. Pages read the state here and never open their
 * own sockets, so handlers cannot accumulate.
 */
import type { FeedEvent, FeedServerToClient, TrafficCounters } from "@redoubt/shared";
import { io, type Socket } from "socket.io-client";
import { touchedBy } from "./invalidation";

export interface LiveState {
  /** `logged-out`: the manager is reachable, but this browser is not authenticated. */
  status: "connecting" | "live" | "disconnected" | "logged-out";
  /** When the connection was lost; null while connected and before the first connection. */
  disconnectedSinceMs: number | null;
  /** Newest first, at most `eventsKept`. */
  events: readonly FeedEvent[];
  traffic: TrafficCounters | null;
}

/** The feed position at the first paint; `latest` is null if the manager did not report it. */
export interface LiveStart {
  latest: number | null;
  events: readonly FeedEvent[];
  traffic: TrafficCounters | null;
}

export interface LiveListener {
  onEvents(events: readonly FeedEvent[]): void;
  /** Requests have completed since the previous counters, so there are new versions. */
  onProgress(): void;
  /** Everything on the page may be out of date: first connection, or events that are no longer kept. */
  onResynchronise(): void;
}

const eventsKept = 200;
const reconnectAfterEndMs = 300;

export class LiveConnection {
  readonly #listener: LiveListener;
  readonly #subscribers = new Set<() => void>();
  #state: LiveState;
  #cursor: number | null;
  #socket: Socket<FeedServerToClient, Record<string, never>> | null = null;

  constructor(initial: LiveStart, listener: LiveListener) {
    this.#listener = listener;
    this.#cursor = initial.latest;
    this.#state = {
      status: "connecting",
      disconnectedSinceMs: null,
      events: initial.events,
      traffic: initial.traffic,
    };
  }

  readonly subscribe = (subscriber: () => void): (() => void) => {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  };

  readonly state = (): LiveState => this.#state;

  /** Connects, and returns a function that closes the connection permanently. */
  start(): () => void {
    const socket: Socket<FeedServerToClient, Record<string, never>> = io({
      path: "/live",
      addTrailingSlash: false,
      transports: ["websocket", "polling"],
      tryAllTransports: true,
      auth: (give) => give(this.#cursor === null ? {} : { after: this.#cursor }),
      reconnectionDelay: 300,
      reconnectionDelayMax: 3000,
    });
    this.#socket = socket;
    socket.on("greeting", (greeting) => {
      if (greeting.gap || this.#cursor === null) this.#cursor = greeting.latest;
      this.#change({ status: "live", disconnectedSinceMs: null });
      this.#listener.onResynchronise();
    });
    socket.on("event", (event) => this.#receive(event));
    socket.on("traffic", (traffic) => {
      const before = this.#state.traffic;
      if (before !== null && before.logs.L2 !== traffic.logs.L2) this.#listener.onProgress();
      this.#change({ traffic });
    });
    socket.on("disconnect", (reason) => {
      this.#lost();
      // The manager closes a socket when its five-minute token expires; the next handshake carries a new one.
      if (reason === "io server disconnect") setTimeout(() => this.#socket?.connect(), reconnectAfterEndMs);
    });
    socket.on("connect_error", ({ message }) => {
      this.#lost(message === "unauthorized" ? "logged-out" : "disconnected");
      // Socket.IO does not retry a rejected handshake.
      if (!socket.active) setTimeout(() => this.#socket?.connect(), 3000);
    });
    return () => {
      this.#socket = null;
      socket.disconnect();
    };
  }

  #receive(event: FeedEvent): void {
    if (!Object.hasOwn(touchedBy, event.kind)) {
      // A newer manager may send events that this page does not know, so anything shown may have changed.
      this.#listener.onResynchronise();
      return;
    }
    if (this.#cursor !== null && event.number <= this.#cursor) return;
    this.#cursor = event.number;
    this.#change({ events: [event, ...this.#state.events].slice(0, eventsKept) });
    this.#listener.onEvents([event]);
  }

  #lost(status: "disconnected" | "logged-out" = "disconnected"): void {
    if (this.#state.status === status) return;
    this.#change({ status, disconnectedSinceMs: this.#state.disconnectedSinceMs ?? Date.now() });
  }

  #change(part: Partial<LiveState>): void {
    this.#state = { ...this.#state, ...part };
    for (const subscriber of this.#subscribers) subscriber();
  }
}
