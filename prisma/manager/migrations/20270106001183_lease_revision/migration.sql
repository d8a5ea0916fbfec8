-- Without a default, a manager that does not state its revision cannot begin a term.
ALTER TABLE "ManagerLease" ADD COLUMN "protocolRevision" INTEGER NOT NULL DEFAULT 0;
ALTER TABLE "ManagerLease" ALTER COLUMN "protocolRevision" DROP DEFAULT;
