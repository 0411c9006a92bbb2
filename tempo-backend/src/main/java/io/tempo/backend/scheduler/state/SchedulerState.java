package io.tempo.backend.scheduler.state;

import io.tempo.backend.redaction.Redaction;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The scheduler's stored state, from which the next lease holder resumes. Immutable.
 *
 * @param jobs assigned to workers
 * @param commits the unfinished commits
 * @param failures blocks whose jobs have failed
 * @param redactions open and recently finished ones, oldest first
 */
public record SchedulerState(
        RetentionState retention,
        List<RunningJob> jobs,
        List<PendingJobCommit> commits,
        List<BlockFailure> failures,
        List<Redaction> redactions) {

    public static final SchedulerState NONE =
            new SchedulerState(RetentionState.NONE, List.of(), List.of(), List.of(), List.of());

    public SchedulerState {
        jobs = List.copyOf(jobs);
        commits = List.copyOf(commits);
        failures = List.copyOf(failures);
        redactions = List.copyOf(redactions);
    }

    private SchedulerState copy(
            List<RunningJob> newJobs,
            List<PendingJobCommit> newCommits,
            List<BlockFailure> newFailures) {
        return new SchedulerState(retention, newJobs, newCommits, newFailures, redactions);
    }

    public SchedulerState with(RetentionState changed) {
        return new SchedulerState(changed, jobs, commits, failures, redactions);
    }

    /** Returns a copy in which a redaction is updated, if it is still known. */
    public SchedulerState with(UUID redaction, UnaryOperator<Redaction> change) {
        List<Redaction> changed =
                redactions.stream()
                        .map(r -> r.id().equals(redaction) ? change.apply(r) : r)
                        .toList();
        return new SchedulerState(retention, jobs, commits, failures, changed);
    }

    public List<Redaction> openRedactions() {
        return redactions.stream().filter(redaction -> redaction.done() == null).toList();
    }

    /** Whether a redaction has running jobs or unfinished commits. */
    public boolean hasWorkOf(UUID redaction) {
        return Stream.concat(jobs.stream(), commits.stream().map(PendingJobCommit::job))
                .anyMatch(job -> redaction.equals(job.redaction()));
    }

    public Optional<RunningJob> job(UUID id) {
        return jobs.stream().filter(job -> job.id().equals(id)).findAny();
    }

    public boolean hasCommit(UUID job) {
        return commits.stream().anyMatch(commit -> commit.job().id().equals(job));
    }

    public Optional<BlockFailure> failure(UUID block) {
        return failures.stream().filter(failure -> failure.block().equals(block)).findAny();
    }

    /** The inputs and outputs of all jobs and commits, as a new set. */
    public Set<UUID> busy() {
        Set<UUID> busy = new HashSet<>();
        for (RunningJob job : jobs) {
            busy.addAll(job.inputs());
            busy.add(job.output());
        }
        for (PendingJobCommit commit : commits) {
            busy.addAll(commit.job().inputs());
            busy.add(commit.job().output());
        }
        return busy;
    }

    /** The {@link #busy} blocks and those excluded after failures, as a new set. */
    public Set<UUID> excluded(Instant now) {
        Set<UUID> excluded = busy();
        for (BlockFailure failure : failures) {
            if (failure.setsAside(now)) {
                excluded.add(failure.block());
            }
        }
        return excluded;
    }

    /** Returns a copy with a running job, unless that job is already running or being committed. */
    public SchedulerState with(RunningJob job) {
        return job(job.id()).isPresent() || hasCommit(job.id())
                ? this
                : copy(with(jobs, job), commits, failures);
    }

    public SchedulerState without(RunningJob job) {
        return copy(without(jobs, other -> other.id().equals(job.id())), commits, failures);
    }

    /** Returns a copy in which a job has finished, and its blocks are about to be replaced. */
    public SchedulerState committing(PendingJobCommit commit) {
        Set<UUID> inputs = Set.copyOf(commit.job().inputs());
        return copy(
                without(commit.job()).jobs(),
                with(without(commit).commits(), commit),
                without(failures, failure -> inputs.contains(failure.block())));
    }

    public SchedulerState without(PendingJobCommit commit) {
        UUID job = commit.job().id();
        return copy(jobs, without(commits, other -> other.job().id().equals(job)), failures);
    }

    /** Returns a copy in which these failures replace earlier ones of the same blocks. */
    public SchedulerState with(Collection<BlockFailure> newest) {
        List<BlockFailure> all = new ArrayList<>(newest);
        for (BlockFailure failure : failures) {
            if (newest.stream().noneMatch(n -> n.block().equals(failure.block()))) {
                all.add(failure);
            }
        }
        return copy(jobs, commits, all);
    }

    public SchedulerState withoutFailures(Predicate<BlockFailure> forgotten) {
        return copy(jobs, commits, without(failures, forgotten));
    }

    private static <T> List<T> with(List<T> list, T one) {
        List<T> more = new ArrayList<>(list);
        more.add(one);
        return more;
    }

    private static <T> List<T> without(List<T> list, Predicate<T> gone) {
        return list.stream().filter(gone.negate()).toList();
    }
}
