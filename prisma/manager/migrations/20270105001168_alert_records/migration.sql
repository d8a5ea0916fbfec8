-- AlterTable
ALTER TABLE "AlertSubscription" ADD COLUMN     "removedAt" TIMESTAMPTZ(3);

-- AlterTable
ALTER TABLE "AlertDelivery" ADD COLUMN     "formerOwner" TEXT;

-- The rest removes the addresses of channels, and the replies that may quote them, from what every role can read.
-- The manager removes them from the audit log, because that needs its key.

-- Takes the JSON of anything about a failing channel. Its title ends with the string or the line.
CREATE FUNCTION without_address(json_text text) RETURNS jsonb LANGUAGE sql AS $$
  SELECT replace(
    regexp_replace(regexp_replace(regexp_replace(regexp_replace(json_text,
      'Alerts do not reach (?:[^"\\]|\\[^n])* \((email|webhook|slack|mattermost|discord|teams|telegram|matrix|xmpp|sms|alertmanager), ([^"\\ )]+)\): (?:[^"\\]|\\[^n])*',
      'Alerts do not  reach the \1 subscription of \2', 'g'),
      'Alerts do not reach (?:[^"\\]|\\[^n])*', 'Alerts do not reach a subscription', 'g'),
      '"subjects": \["(?:[^"\\]|\\.)*"\]', '"subjects": ["subscription"]', 'g'),
      '"subject": "(?!\[)(?:[^"\\]|\\.)*"', '"subject": "subscription"', 'g'),
    'do not  reach', 'do not reach')::jsonb
$$;

UPDATE "ClusterSetting" SET "value" = (
    SELECT jsonb_agg(CASE WHEN silence->>'about' IN (SELECT "subject" FROM "Incident" WHERE "kind" = 'alerts-undelivered')
                          THEN silence || '{"about": "subscription"}' ELSE silence END)
      FROM jsonb_array_elements("value") AS silence)
 WHERE "key" = 'alerts.silences' AND jsonb_typeof("value") = 'array' AND "value" <> '[]';

UPDATE "FeedEvent" SET "payload" = "payload" || '{"subject": "subscription"}'
 WHERE "kind" = 'audit.appended'
   AND ("payload"->>'action' IN ('subscriptions.add', 'subscriptions.unsubscribe')
        OR "payload"->>'action' = 'silences.add' AND "payload"->>'subject' ~* '^https?:|@|^\+\d+$');

UPDATE "FeedEvent" SET "payload" = without_address("payload"::text)
 WHERE "kind" IN ('incident.opened', 'incident.closed') AND "payload"->>'title' LIKE 'Alerts do not reach %';

UPDATE "FeedEvent" SET "payload" = "payload" || jsonb_build_object('detail', coalesce(substring("payload"->>'detail' FROM '^\d{3}\y'), "payload"->>'state'))
 WHERE "kind" = 'alert.delivery';

UPDATE "IncidentGroup" SET "state" = without_address("state"::text) WHERE "state"->'headline'->>'title' LIKE 'Alerts do not reach %';

UPDATE "AlertDelivery" SET "message" = without_address("message"::text), "subject" = without_address(to_jsonb("subject")::text) #>> '{}'
 WHERE "message"->'event'->>'title' LIKE 'Alerts do not reach %';

UPDATE "AlertDelivery" SET "subject" = 'Audit log: a change of a subscription',
       "message" = "message" || jsonb_build_object('subject', 'Audit log: a change of a subscription', 'text', '',
                                                   'event', "message"->'event' || '{"subject": "subscription"}')
 WHERE "message"->'event'->>'action' IN ('subscriptions.add', 'subscriptions.unsubscribe');

UPDATE "Incident" SET "title" = without_address(to_jsonb("title")::text) #>> '{}', "subject" = 'subscription',
       "timeline" = (SELECT coalesce(jsonb_agg(CASE WHEN line->>'text' ~ '^(the address works|the subscription was|its owner was|acknowledged by)'
                                                    THEN line ELSE line || '{"text": "a delivery failed"}' END), '[]')
                       FROM jsonb_array_elements("timeline") AS line)
 WHERE "kind" = 'alerts-undelivered';

DROP FUNCTION without_address;
