/**
 * Settings of the bundled instances: full durability, with little memory and few helper processes, so that five fit on a
 * small machine. For a larger database, use an external server.
 */
export type PostgresSettings = Record<string, string | number>;

const defaults: PostgresSettings = {
  listen_addresses: "127.0.0.1",
  unix_socket_directories: "",
  // Durability: an acknowledged row survives kill -9 and loss of power.
  fsync: "on",
  synchronous_commit: "on",
  full_page_writes: "on",
  // Memory.
  shared_buffers: "16MB",
  max_connections: 30,
  work_mem: "2MB",
  maintenance_work_mem: "16MB",
  // No replication of Postgres's own: the state masters replicate by Paxos. That also makes the log smaller.
  wal_level: "minimal",
  max_wal_senders: 0,
  // A recycled file would keep erased rows until it is overwritten.
  wal_recycle: "off",
  min_wal_size: "32MB",
  max_wal_size: "256MB",
  // A checkpoint deletes the log before it, so the log holds under a minute of writes, and little when there are few.
  checkpoint_timeout: "30s",
  checkpoint_completion_target: 0.5,
  // Helper processes.
  max_worker_processes: 2,
  max_parallel_workers: 0,
  max_logical_replication_workers: 0,
  autovacuum: "on",
  autovacuum_max_workers: 1,
  jit: "off",
  // A lookup by request id scans its index's pending list, so keep that list short.
  gin_pending_list_limit: "1MB",
  // systemd removes a user's shared memory when their last session ends (RemoveIPC), even if their database is still
  // running. Dynamic shared memory therefore comes from Postgres's main segment, and beyond that from files in its
  // folder.
  min_dynamic_shared_memory: "4MB",
  dynamic_shared_memory_type: "mmap",
  timezone: "UTC",
  log_timezone: "UTC",
  log_checkpoints: "off",
};

/** Earlier versions refuse to start with these. Version 18 would otherwise run three processes for I/O alone. */
const since18: PostgresSettings = { io_method: "sync", autovacuum_worker_slots: 2 };

/** `-c name=value` for every setting. */
export function settingParameters(major: number, overrides: PostgresSettings): string[] {
  return Object.entries({ ...defaults, ...(major >= 18 ? since18 : {}), ...overrides }).flatMap(([name, value]) => [
    "-c",
    `${name}=${value}`,
  ]);
}
