import type { Progress } from '../../api/metrics';

/** Says how far a query is, and lets the user stop it. */
export function Running({ verb, progress, onCancel }: { verb: string; progress?: Progress; onCancel: () => void }) {
  const { completedJobs = 0, totalJobs = 0 } = progress ?? {};
  return (
    <>
      <span>{totalJobs > 0 ? `${verb}, ${completedJobs} of ${totalJobs} parts done` : verb}</span>
      <button type="button" class="quiet" onClick={onCancel}>
        Cancel
      </button>
    </>
  );
}
