#!/usr/bin/env node
/**
 * Prepares the checkout: `node tooling/setup/setup.mjs [--no-console] [--json]`. This file only checks the Node version
 * and loads the rest afterwards, so that an old Node prints advice instead of a syntax error.
 */
import { requireNode } from "./node-version.mjs";

requireNode();
import("./setup-command.mjs");
