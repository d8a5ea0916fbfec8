-- No release since the first has read these tables.
DROP TABLE "HealthSample", "Server", "Node";

-- Quarantined requests from before payload keys.
UPDATE "QuarantinedRequest" SET "payloadKey" = encode(sha256(convert_to("operation" || chr(10), 'UTF8') || "payload"), 'hex')
 WHERE "payloadKey" IS NULL;

-- Quarantined requests from before findings get the one that their evidence supports.
WITH stored AS (
  SELECT "requestId", "reason", "check", "detail"->'evidence' AS evidence FROM "QuarantinedRequest" WHERE "finding" IS NULL
), facts AS (
  SELECT "requestId", "reason", evidence->'diagnosis'->>'cause' AS cause, evidence->>'failure' AS failure,
         evidence->'blamed' IS DISTINCT FROM 'false' AS blamed, evidence->'spared' IS NOT DISTINCT FROM 'true' AS spared,
         coalesce(evidence->>'signature', substring(evidence->>'lane' FROM '^learned-.*'), substring("check" FROM '^learned-.*')) AS signature,
         coalesce(evidence->'wasWithheld' = 'true', evidence @? '$.trace.hops[*] ? (@.kind == "answered" && @.because == "withheld")')
           OR evidence @? '$.trace.hops[*] ? (@.kind == "shadowEnded" && @.judgement == "malformed")'
           OR (SELECT count(DISTINCT server) > 1
                 FROM jsonb_path_query(evidence, '$.trace.hops[*] ? (@.kind == "failed").server') AS server) AS reproduced
    FROM stored
)
UPDATE "QuarantinedRequest" AS request
   SET "finding" = CASE
         WHEN facts."reason" = 'rule' THEN 'rule'
         WHEN cause = 'data' THEN 'poisoned-data'
         WHEN cause = 'operation' THEN 'bug'
         WHEN cause = 'input' OR facts."reason" = 'signature' OR blamed AND (NOT spared OR signature IS NOT NULL) THEN 'attack'
         WHEN failure = 'thrown' THEN 'bug'
         WHEN blamed OR reproduced THEN 'unproved'
         ELSE 'blameless' END,
       "signatureGroup" = coalesce(signature, (SELECT min("id") FROM "Signature" WHERE "Signature"."requestId" = request."requestId"))
  FROM facts WHERE facts."requestId" = request."requestId";

ALTER TABLE "QuarantinedRequest" ALTER COLUMN "payloadKey" SET NOT NULL, ALTER COLUMN "finding" SET NOT NULL;

-- A release that awaits approval, and whose note does not say whether it should run, only unblocks.
WITH asked AS (
  SELECT "requestId", jsonb_build_object('ask', jsonb_build_object('id', 'release-' || left("requestId", 12), 'rerun', false, 'count', 1)) AS ask,
         (SELECT max(place)::int - 1 FROM jsonb_array_elements("notes") WITH ORDINALITY AS listed(note, place)
           WHERE note->>'text' LIKE 'asks for release: %') AS place
    FROM "QuarantinedRequest" WHERE "state" = 'waiting-second' AND NOT "notes" @? '$[*].ask'
)
UPDATE "QuarantinedRequest" AS request
   SET "notes" = CASE WHEN place IS NOT NULL THEN jsonb_set("notes", ARRAY[place::text], "notes"->place || ask)
         ELSE "notes" || (ask || jsonb_build_object('by', coalesce("releaseRequestedBy", 'unknown'), 'text', 'asks for release: ',
                                                    'at', to_char("at" AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'))) END
  FROM asked WHERE asked."requestId" = request."requestId";

-- An incident from before findings has one, its headline.
UPDATE "IncidentGroup"
   SET "state" = jsonb_build_object('occurrences', 1, 'findings', jsonb_build_array(jsonb_build_object(
         'headline', "state"->'headline', 'severity', "state"->'severity', 'subjects', "state"->'subjects'))) || "state"
 WHERE NOT "state" ?& ARRAY['findings', 'occurrences'];

-- A repair's plan is JSON in a string, which jsonb may be unable to hold. So these go first, where a later key overrides them.
UPDATE "ClusterSetting" AS plan
   SET "value" = to_jsonb('{"kept":[],' || coalesce((
         SELECT '"start":' || (repair->'from')::text || ','
           FROM "ClusterSetting" AS list, jsonb_path_query(list."value", '$[*] ? (@.from != null)') AS repair
          WHERE list."key" = 'repairs' AND plan."key" = 'document:repair.' || (repair->>'id') LIMIT 1), '')
       || substr(plan."value" #>> '{}', 2))
 WHERE plan."key" LIKE 'document:repair.%';
