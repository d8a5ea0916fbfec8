"use client";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { useDialog } from "@/ui/forms/dialog-host";
import { Hash } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { BacktestDialog, ModeDialog, RemoveDialog } from "./dialogs";
import { modes, type Signature } from "./words";

const dialogs = { Backtest: BacktestDialog, Mode: ModeDialog, Remove: RemoveDialog };
type Verb = keyof typeof dialogs;
const note = "block font-normal text-ink-faint text-xs";

export function SignaturesTable({ signatures }: { signatures: readonly Signature[] }) {
  const mayBacktest = usePermission("backtest.run");
  const mayManage = usePermission("signature.manage");
  const open = useDialog();
  const ask = (Dialog: (typeof dialogs)[Verb], signature: Signature) =>
    open((close) => <Dialog signature={signature} onClose={close} />);
  const verbsOf = ({ kind }: Signature): Verb[] => [
    ...(mayBacktest ? (["Backtest"] as const) : []),
    ...(mayManage && kind === "learned" ? (["Mode"] as const) : []),
    ...(mayManage ? (["Remove"] as const) : []),
  ];
  return (
    <Table label="Signatures" stacks>
      <Head titles={["Operation", "Matches", "Mode", { figures: "Hits" }, "Origin", { unseen: "Actions" }]} />
      <tbody>
        {signatures.map((signature) => (
          <Row key={signature.signatureId} className="align-top hover:bg-hover/60">
            <SignatureCells signature={signature} />
            <Cell>
              <span className="flex flex-wrap justify-end gap-1.5">
                {verbsOf(signature).map((verb) => (
                  <Button
                    key={verb}
                    size="sm"
                    aria-label={`${verb} ${signature.signatureId}`}
                    onClick={() => ask(dialogs[verb], signature)}
                  >
                    {verb}
                  </Button>
                ))}
              </span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function SignatureCells({ signature }: { signature: Signature }) {
  const { signatureId, operation, clauses, mode, reason, hits, lastHitAt, requestId, learnedAt, expiresAt } = signature;
  return (
    <>
      <RowHeader>
        {inert(operation)}
        <span className={`${note} whitespace-nowrap font-mono`}>{signatureId}</span>
      </RowHeader>
      <Cell className="min-w-56 max-w-md">
        <ul className="flex flex-col gap-0.5 break-words font-mono text-xs">
          {[...new Set(clauses)].map((clause, index) => (
            <li key={clause}>
              {index > 0 && <span className="font-sans text-ink-faint">or </span>}
              {inert(clause)}
            </li>
          ))}
        </ul>
      </Cell>
      <Cell data-label="Mode" className="min-w-44 max-w-64">
        <Status tone={modes[mode].tone}>{modes[mode].title}</Status>
        <span className={note}>{inert(reason)}</span>
        {signature.awaitsRecheck && (
          <span className={note}>It rejects nothing until the attack has failed under the current version.</span>
        )}
      </Cell>
      <Cell data-label="Hits" numeric>
        {formatCount(hits)}
        {lastHitAt !== null && (
          <span className={note}>
            <Time iso={lastHitAt} />
          </span>
        )}
      </Cell>
      <Cell data-label="Origin">
        <NameLink href={`/quarantine/${requestId}`}>
          <Hash value={requestId} />
        </NameLink>
        <span className={note}>
          learned <Time iso={learnedAt} />
        </span>
        {expiresAt !== null && (
          <span className={note}>
            expires <Time iso={expiresAt} />
          </span>
        )}
      </Cell>
    </>
  );
}
