package io.tempo.backend.scheduler.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateJson;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.GoDuration;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * This process's part in redactions: it flushes its recent spans, deletes its own copies of them,
 * and refreshes its block list. Not thread-safe.
 *
 * <p>Every {@code -target=all} process has an entry in the shared state, under {@value #KEY}. A
 * process without the lease reports its progress there, and {@link OtherProcessReports} reads it.
 */
public final class LocalRedactions {

    static final String KEY = "processes";

    private final SchedulerContext context;
    private final BlockListRefresh refresh;
    private final Map<UUID, Progress> progress = new HashMap<>();

    /**
     * The progress of a process in one redaction.
     *
     * @param stored whether the spans that it had at the time of the request are in stored blocks,
     *     and it has forgotten their requests if that is due
     * @param refreshed the {@link Redaction#rewritten} that its block list reflects, or null
     * @param purged whether its own copies of these spans are deleted
     * @param obstacle an error, or files that may still have the traces; null if there is neither
     */
    record Report(boolean stored, Instant refreshed, boolean purged, String obstacle) {

        /** Reads a report; a missing node means that nothing is done yet. */
        static Report read(JsonNode node) {
            return new Report(
                    node.path("stored").asBoolean(),
                    node.has("refreshed") ? Instant.parse(node.get("refreshed").asText()) : null,
                    node.path("purged").asBoolean(),
                    node.path("obstacle").textValue());
        }

        void write(ObjectNode node) {
            node.put("stored", stored).put("purged", purged);
            if (refreshed != null) {
                node.put("refreshed", refreshed.toString());
            }
            if (obstacle != null) {
                node.put("obstacle", obstacle);
            }
        }
    }

    private static final class Progress {
        String mark;

        /** The requests before the mark; null once it is decided whether to forget them. */
        RecentSpans.Requests requests;

        /** The local copies to delete; null until the spans before the mark are stored. */
        RecentSpans.Copies copies;

        /**
         * When the copies were noted, if other replicas may have refreshed their block lists
         * before. They then need the copies until their next poll.
         */
        OptionalLong lateCopiesNanos = OptionalLong.empty();

        boolean purged;
        Instant refreshed;
    }

    public LocalRedactions(SchedulerContext context, BlockListRefresh refresh) {
        this.context = context;
        this.refresh = refresh;
    }

    /** Forgets all redactions but these. */
    void retain(List<Redaction> open) {
        progress.keySet().retainAll(open.stream().map(Redaction::id).toList());
    }

    /** Flushes and purges recent spans for a redaction, as far as that is possible now. */
    Report advance(Redaction redaction) {
        Progress own = progress.computeIfAbsent(redaction.id(), _ -> new Progress());
        RecentSpans recent = context.recent();
        String obstacle = null;
        try {
            if (own.mark == null) {
                own.requests = recent.requests(redaction.tenant());
                own.mark = recent.mark(redaction.tenant());
            }
            if (own.copies == null && recent.areStored(redaction.tenant(), own.mark)) {
                own.copies = recent.copies(redaction.tenant());
                if (redaction.rewritten() != null && recent.hasReplicas()) {
                    own.lateCopiesNanos = OptionalLong.of(context.clocks().nanos());
                }
            }
            if (own.copies != null && mayForget(redaction, own)) {
                if (deletesAll(redaction)) {
                    own.requests.forget();
                }
                own.requests = null;
            }
            if (own.copies != null && !own.purged && redaction.hidden() != null) {
                obstacle = purge(own).orElse(null);
                own.purged = obstacle == null;
            }
        } catch (IOException e) {
            obstacle = String.valueOf(FileFailure.describe(e));
        }
        boolean stored = own.copies != null && !mayForget(redaction, own);
        return new Report(stored, own.refreshed, own.purged, obstacle);
    }

    /**
     * Returns whether this process may now forget the ingest requests by which it recognizes
     * retries. That is safe once their spans have left the blocks, and only until the redaction
     * reports the traces as hidden. Users may then send the traces again, and a process that starts
     * after that would also forget these new requests.
     */
    private static boolean mayForget(Redaction redaction, Progress own) {
        return own.requests != null && redaction.rewritten() != null && redaction.hidden() == null;
    }

    /**
     * Whether a redaction is <i>Delete all traces</i>, after which users send the same data again.
     * After any other, a retry must not bring a trace back.
     */
    private boolean deletesAll(Redaction redaction) throws IOException {
        return new RedactionSelectorStore(context.store().objects())
                .get(redaction)
                .filter(traces -> traces.keepLaterSpans() && traces.query() != null)
                .filter(traces -> traces.from() == null && traces.to() == null)
                .filter(traces -> traces.query().matches("\\s*\\{\\s*}\\s*"))
                .isPresent();
    }

    private Optional<String> purge(Progress own) throws IOException {
        Duration wait = context.settings().listValidity();
        if (own.lateCopiesNanos.isPresent()
                && !context.clocks().hasPassed(wait, own.lateCopiesNanos.getAsLong())) {
            return Optional.of(
                    "a replica that has just started keeps its copies for %s, until the others have listed its new blocks"
                            .formatted(GoDuration.format(wait)));
        }
        return own.copies.purge();
    }

    /**
     * Extends the purge to the blocks that were stored while the redaction ran, since it has
     * rewritten these too. Only the lease holder may do this: it calls it before the other
     * processes refresh their block lists, so they know these blocks when the copies are deleted.
     */
    void addLaterCopies(Redaction redaction) throws IOException {
        Progress own = progress.get(redaction.id());
        if (own.copies != null) {
            own.copies = context.recent().copies(redaction.tenant());
            own.purged = false;
        }
    }

    /** The mark of a redaction's recent spans; empty until {@link #advance} has got one. */
    Optional<String> mark(Redaction redaction) {
        return Optional.ofNullable(progress.get(redaction.id())).map(own -> own.mark);
    }

    /** Adds this process to the shared state, if it is not there. */
    public void register(RedactionManager.State state, JsonNode document) throws IOException {
        ProcessNames names = ProcessNames.of(context);
        Optional<String> own = names.own();
        if (own.isPresent() && !document.path(KEY).has(own.get())) {
            state.change(stored -> {
                // A single process that had this disk before is covered by this one.
                stored.withObjectProperty(KEY).remove(names.disk());
                stored.withObjectProperty(KEY).putObject(own.get());
            });
        }
    }

    /** Removes the entries of instances whose spans others have taken over; for the holder. */
    public void dropObsolete(RedactionManager.State state, JsonNode document) throws IOException {
        ProcessNames names = ProcessNames.of(context);
        List<String> obsolete =
                document.path(KEY)
                        .propertyStream()
                        .map(Map.Entry::getKey)
                        .filter(name -> names.standing(name) == ProcessNames.Standing.COVERED)
                        .filter(name -> !name.equals(names.disk()))
                        .filter(name -> !names.own().equals(Optional.of(name)))
                        .toList();
        if (!obsolete.isEmpty()) {
            state.change(stored -> stored.withObjectProperty(KEY).remove(obsolete));
        }
    }

    /** Removes this process from the shared state, so that no redaction waits for it. */
    public void deregister(RedactionManager.State state) throws IOException {
        Optional<String> own = ProcessNames.of(context).own();
        if (own.isPresent()) {
            state.change(stored -> stored.withObjectProperty(KEY).remove(own.get()));
        }
    }

    /** Advances all open redactions and publishes the progress; for a process without the lease. */
    public void report(RedactionManager.State state) throws IOException {
        Optional<String> own = ProcessNames.of(context).own();
        if (own.isEmpty()) {
            return;
        }
        ObjectNode document = state.read();
        register(state, document);
        List<Redaction> open = SchedulerStateJson.read(document).openRedactions();
        retain(open);
        ObjectNode entry = JsonNodeFactory.instance.objectNode();
        for (Redaction redaction : open) {
            Report report = refreshed(redaction, advance(redaction));
            report.write(entry.putObject(redaction.id().toString()));
            if (!report.stored() || report.obstacle() != null) {
                // Changes every minute, which shows the lease holder that this process is alive.
                entry.put(
                        "heartbeat", "" + TimeUnit.NANOSECONDS.toMinutes(context.clocks().nanos()));
            }
        }
        JsonNode published = document.path(KEY).path(own.get());
        if (!(entry.isEmpty() && published.isEmpty()) && !entry.equals(published)) {
            state.change(stored -> stored.withObjectProperty(KEY).set(own.get(), entry));
        }
    }

    private Report refreshed(Redaction redaction, Report report) {
        Instant rewritten = redaction.rewritten();
        if (rewritten == null || rewritten.equals(report.refreshed())) {
            return report;
        }
        try {
            refresh.run();
            List<String> missing = context.blocks().known(redaction.tenant()).missing();
            if (!missing.isEmpty()) {
                throw new IOException(RedactionRun.describe(missing));
            }
        } catch (IOException e) {
            return new Report(
                    report.stored(),
                    report.refreshed(),
                    report.purged(),
                    String.valueOf(FileFailure.describe(e)));
        }
        progress.get(redaction.id()).refreshed = rewritten;
        return new Report(report.stored(), rewritten, report.purged(), report.obstacle());
    }
}
