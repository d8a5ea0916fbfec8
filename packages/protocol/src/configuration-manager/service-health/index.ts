/**
 * Whether clients are served, judged by symptoms and not by causes.
 *
 *   one sample a second ──▶ symptoms ──sustained──▶ outage ──absent for a while──▶ recovery
 *   crashes of a server ──repeated──▶ crash loop
 */
export { CrashLoops } from "./crash-loops.ts";
export { OutageDetector } from "./outage-detector.ts";
export { type GroupSample, lostTolerance, type ServiceSample, type Symptom, symptomsOf } from "./symptoms.ts";
