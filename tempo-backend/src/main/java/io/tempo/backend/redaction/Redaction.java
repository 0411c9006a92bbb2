package io.tempo.backend.redaction;

import com.fasterxml.jackson.annotation.JsonIgnore;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.model.TenantId;
import io.tempo.core.search.Caveats;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * A redaction request and its progress. Immutable.
 *
 * @param what describes the request without revealing the traces
 * @param traces the ids or the query; null unless they were loaded from {@link
 *     RedactionSelectorStore} or an earlier version kept them in the shared state
 * @param dryRun whether the traces are only counted
 * @param rewritten since when no block has the traces; null before, and again if more are found
 * @param hidden the time since which no process finds the traces; null until then
 * @param done when the last copy of the traces was deleted; null before
 * @param found traces found so far. A trace counts once for each block that has it, except in the
 *     result of a dry run
 * @param search how far the query has been evaluated
 * @param searchedUntil when the first search ended, if it left out damaged blocks; null otherwise.
 *     Repeating the search, perhaps days later, must not remove the traces that have begun since
 * @param lists ids of the stored lists of the traces that the query has found
 * @param erased whether only the request's own objects remain to be deleted
 * @param problem the reason of a failure; null otherwise
 * @param waitingFor the current obstacle; null if there is none
 * @param warning data that the redaction could not cover; null if there is none
 */
public record Redaction(
        UUID id,
        TenantId tenant,
        String what,
        RedactionSelector traces,
        boolean dryRun,
        Instant requested,
        Instant rewritten,
        Instant hidden,
        Instant done,
        long found,
        Search search,
        Instant searchedUntil,
        List<UUID> lists,
        boolean erased,
        String problem,
        String waitingFor,
        String warning) {

    /** The prefix of an obstacle that is a block which cannot be read or rewritten. */
    public static final String BLOCKED = "blocked: ";

    public Redaction {
        lists = List.copyOf(lists);
    }

    /** The state that the API reports. */
    public enum State {
        /** Queries may still find the traces. */
        REWRITING,
        /** The redaction was given up. */
        FAILED,
        /** Queries no longer find the traces, but files still contain them. */
        DELETING,
        DONE
    }

    /**
     * The progress of a redaction's query. It stays {@code OPEN} for a redaction by IDs alone, and
     * in a dry run.
     */
    public enum Search {
        OPEN,
        /** Some blocks were unreadable; the search is repeated once they are repaired or gone. */
        INCOMPLETE,
        COMPLETE
    }

    /** A new redaction, without its selector. */
    public static Redaction of(
            TenantId tenant, RedactionSelector traces, boolean dryRun, Instant now) {
        int ids = traces.traceIds().size();
        String what =
                ids == 0 ? "traces that a query finds" : ids == 1 ? "1 trace" : ids + " traces";
        return new Draft().build(UUID.randomUUID(), tenant, what, dryRun, now);
    }

    /** The state that the API reports. */
    public State state() {
        if (problem != null) {
            return State.FAILED;
        }
        return done != null ? State.DONE : hidden != null ? State.DELETING : State.REWRITING;
    }

    /** Partial while it waits for a block that may need a repair. */
    Caveats caveats() {
        return isBlocked() ? Caveats.partial(waitingFor) : Caveats.NONE;
    }

    /** Whether a block that cannot be read stops it. A count ends with a warning instead. */
    @JsonIgnore
    public boolean isBlocked() {
        return !dryRun && waitingFor != null && waitingFor.startsWith(BLOCKED);
    }

    /** Returns a copy with this selector, or without one if it is null. */
    public Redaction withTraces(RedactionSelector selector) {
        return change(next -> next.traces = selector);
    }

    /**
     * Returns a copy that has found more traces, which queries may therefore find again for now.
     */
    public Redaction withFound(long more) {
        return change(next -> {
            next.found += more;
            next.rewritten = null;
            next.hidden = null;
        });
    }

    /**
     * Returns a copy with one more list of found traces. Unless this is a dry run, they are counted
     * when they are removed.
     */
    public Redaction withList(UUID list, long traces) {
        Redaction listed = change(next -> next.lists.add(list));
        return dryRun ? listed.withFound(traces) : listed;
    }

    /** Returns a copy of a dry run that restarts its count. */
    public Redaction withoutLists() {
        return withFound(-found).change(next -> next.lists.clear());
    }

    /** Returns a copy whose search is at another step, so that the blocks are examined again. */
    public Redaction withSearch(Search step) {
        return withFound(0).change(next -> next.search = step);
    }

    /** This redaction's selector, without the traces that began after {@link #searchedUntil}. */
    public RedactionSelector withoutLaterTraces(RedactionSelector selector) {
        return searchedUntil == null ? selector : selector.until(searchedUntil);
    }

    /** Returns a copy that records when the first search ended. */
    public Redaction withSearchedUntil(Instant time) {
        return change(next -> next.searchedUntil = time);
    }

    /** Returns a copy that is waiting for an obstacle, or for none if it is null. */
    public Redaction withWaitingFor(String obstacle) {
        return change(next -> next.waitingFor = obstacle);
    }

    /** Returns a copy with one more warning. */
    public Redaction withWarning(String text) {
        return change(next -> next.warning = warning == null ? text : warning + "; " + text);
    }

    /** Returns a copy in the state in which no block has the traces any more. */
    public Redaction rewrittenAt(Instant time) {
        return change(next -> next.rewritten = time);
    }

    /** Returns a copy in the state in which no process finds the traces any more. */
    public Redaction hiddenAt(Instant time) {
        return change(next -> next.hidden = time);
    }

    /**
     * Returns a copy in the state in which no file has the traces any more, or a dry run's count is
     * complete.
     */
    public Redaction asErased() {
        return change(next -> next.erased = true);
    }

    /** The request's own objects are deleted, too. */
    public Redaction doneAt(Instant time) {
        return change(next -> {
            next.done = time;
            next.traces = null;
            next.lists.clear();
            next.waitingFor = null;
        });
    }

    /** Returns a copy that has failed permanently. */
    public Redaction failedAt(Instant time, String reason) {
        return doneAt(time).change(next -> next.problem = reason);
    }

    private Redaction change(Consumer<Draft> change) {
        Draft next = new Draft();
        next.traces = traces;
        next.rewritten = rewritten;
        next.hidden = hidden;
        next.done = done;
        next.found = found;
        next.search = search;
        next.searchedUntil = searchedUntil;
        next.lists.addAll(lists);
        next.erased = erased;
        next.problem = problem;
        next.waitingFor = waitingFor;
        next.warning = warning;
        change.accept(next);
        return next.build(id, tenant, what, dryRun, requested);
    }

    /** The components that change. */
    private static final class Draft {
        RedactionSelector traces;
        Instant rewritten;
        Instant hidden;
        Instant done;
        long found;
        Search search = Search.OPEN;
        Instant searchedUntil;
        final List<UUID> lists = new ArrayList<>();
        boolean erased;
        String problem;
        String waitingFor;
        String warning;

        Redaction build(UUID id, TenantId tenant, String what, boolean dryRun, Instant requested) {
            return new Redaction(
                    id,
                    tenant,
                    what,
                    traces,
                    dryRun,
                    requested,
                    rewritten,
                    hidden,
                    done,
                    found,
                    search,
                    searchedUntil,
                    lists,
                    erased,
                    problem,
                    waitingFor,
                    warning);
        }
    }
}
