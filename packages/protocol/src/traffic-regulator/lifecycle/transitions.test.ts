import { describe, expect, test } from "vitest";
import { REQUEST_EVENTS, REQUEST_STATES, type RequestState } from "../logs/request.ts";
import { nextState, TRANSITIONS } from "./transitions.ts";

describe("the state machine of a request", () => {
  test("has a cell for every state and event, and no transition from a state to itself", () => {
    expect(Object.keys(TRANSITIONS).sort()).toEqual([...REQUEST_STATES].sort());
    for (const state of REQUEST_STATES) {
      expect(Object.keys(TRANSITIONS[state]).sort()).toEqual([...REQUEST_EVENTS].sort());
      expect(Object.values(TRANSITIONS[state])).not.toContain(state);
    }
  });

  test("gives the events of dispatch.ts one target each, since it runs their entry actions itself", () => {
    for (const state of REQUEST_STATES) {
      expect(["running", null]).toContain(TRANSITIONS[state].dispatched);
      expect(["shadowing", null]).toContain(TRANSITIONS[state].suspended);
    }
  });

  test("never leaves the final state", () => {
    for (const event of REQUEST_EVENTS) expect(nextState("ended", event)).toBe("ended");
  });

  test("can reach the final state from every state", () => {
    for (const state of REQUEST_STATES) {
      const reached = new Set<RequestState>([state]);
      for (const each of reached) for (const event of REQUEST_EVENTS) reached.add(nextState(each, event));
      expect(reached).toContain("ended");
    }
  });

  test("dispatches only from waiting, so a second attempt never starts beside a live one", () => {
    for (const state of REQUEST_STATES)
      expect(nextState(state, "dispatched")).toBe(state === "waiting" ? "running" : state);
  });

  test("lets the masters' decisions win in every state", () => {
    for (const state of REQUEST_STATES) {
      const isOver = state === "ended" || state === "fetching";
      expect(nextState(state, "verified")).toBe(isOver ? state : "fetching");
      expect(nextState(state, "closed")).toBe("ended");
    }
  });

  test("rejects only by closing: a malformed request waits for the masters, or is held first", () => {
    expect(nextState("doomed", "deadCondemned")).toBe("closing");
    expect(nextState("shadowing", "malformed")).toBe("closing");
    for (const event of REQUEST_EVENTS)
      if (event !== "closed" && event !== "verified" && event !== "held")
        expect(nextState("closing", event)).toBe("closing");
    for (const state of REQUEST_STATES) if (state !== "closing") expect(nextState(state, "held")).toBe(state);
  });
});
