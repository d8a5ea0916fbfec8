#!/usr/bin/env node
/**
 * The entry point of every npm script: `node tooling/setup/run.mjs <script> [its flags]` prepares the checkout, then
 * runs the script's program. This file only checks the Node version, so that an old Node prints advice instead of a
 * syntax error.
 */
import { requireNode } from "./node-version.mjs";

requireNode();
import("./run-command.mjs");
