/**
 * The routines of the managers' lease (ADR 0040). They are installed by the first manager that needs a lease, so the
 * database of a cluster on one machine has no triggers. Each runs entirely in the server: a client that is cut off
 * halfway leaves no lock behind.
 */

/** A manager's connections carry its epoch in `application_name`, the one free setting that PgBouncer passes on. */
export const APPLICATION_PREFIX = "redoubt-manager:";
const LEASE_LOCK = 7_403;

/**
 * Refuses a write under a lease that is over. The row lock makes a takeover wait for the transaction, so no write
 * commits after the next term has begun. Other clients, such as a restore, are not checked.
 */
const FENCE = `
CREATE OR REPLACE FUNCTION redoubt_fence() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  own bigint := substring(current_setting('application_name') FROM '^${APPLICATION_PREFIX}([0-9]+)$');
BEGIN
  IF own IS NULL OR current_setting('redoubt.fenced', true) = 'yes' THEN RETURN NULL; END IF;
  PERFORM FROM "ManagerLease" WHERE epoch = own FOR KEY SHARE;
  PERFORM FROM "ManagerLease" WHERE epoch = own AND NOT "isReplaced" AND "expiresAt" > clock_timestamp();
  IF NOT FOUND THEN
    RAISE EXCEPTION 'the manager''s lease % is over', own USING ERRCODE = 'object_not_in_prerequisite_state';
  END IF;
  INSERT INTO "ManagerWrite" (id, epoch, at) VALUES (gen_random_uuid(), own, clock_timestamp());
  PERFORM set_config('redoubt.fenced', 'yes', true);
  RETURN NULL;
END $$`;

/**
 * Returns the new epoch, or null while the lease is held. Epochs follow the clock, so they keep growing after the
 * database has been restored from an older copy. The former manager's open transactions are aborted: if its host is cut
 * off, they would hold their locks for hours.
 */
const ACQUIRE = `
CREATE OR REPLACE FUNCTION redoubt_acquire_lease(claimant text, host text, lasts interval, delay interval, revision int)
RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  former "ManagerLease";
  granted bigint;
  unfenced regclass;
BEGIN
  IF NOT pg_try_advisory_xact_lock(${LEASE_LOCK}) THEN RETURN NULL; END IF;
  SELECT * INTO former FROM "ManagerLease" ORDER BY epoch DESC LIMIT 1;
  IF former."protocolRevision" > revision THEN
    RAISE EXCEPTION 'a manager of a later protocol revision has used this database; upgrade this host';
  END IF;
  IF former."expiresAt" + delay > clock_timestamp() THEN RETURN NULL; END IF;
  PERFORM pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE datname = current_database() AND usename = session_user AND xact_start IS NOT NULL
      AND application_name = '${APPLICATION_PREFIX}' || former.epoch;
  SELECT * INTO former FROM "ManagerLease" WHERE epoch = former.epoch FOR UPDATE;
  IF former."expiresAt" > clock_timestamp() THEN RETURN NULL; END IF;
  UPDATE "ManagerLease" SET "isReplaced" = true WHERE epoch = former.epoch;
  FOR unfenced IN
    SELECT c.oid FROM pg_class c
    WHERE c.relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = '"ManagerLease"'::regclass)
      AND c.relkind = 'r' AND pg_has_role(c.relowner, 'USAGE')
      AND c.relname NOT IN ('ManagerLease', 'ManagerWrite', '_prisma_migrations')
      AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'redoubt_fence')
  LOOP
    EXECUTE format('CREATE TRIGGER redoubt_fence BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s
      FOR EACH STATEMENT EXECUTE FUNCTION redoubt_fence()', unfenced);
  END LOOP;
  granted := greatest(former.epoch + 1, (extract(epoch FROM clock_timestamp()) * 1000)::bigint);
  INSERT INTO "ManagerLease" (epoch, server, node, "acquiredAt", "expiresAt", "protocolRevision")
    VALUES (granted, claimant, host, clock_timestamp(), clock_timestamp() + lasts, revision);
  RETURN granted;
END $$`;

export const INSTALL_ROUTINES = `SELECT pg_advisory_xact_lock(${LEASE_LOCK}); ${FENCE}; ${ACQUIRE}`;
