package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.retention.RetentionHolds;
import io.tempo.backend.scheduler.retention.RetentionPlan;
import io.tempo.backend.scheduler.state.BlockFailure;
import io.tempo.backend.scheduler.state.FinishedJobs;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.TextTable;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Renders the page {@code /status/backendscheduler}. */
final class SchedulerStatusPage {

    private static final int MAX_FINISHED = 20;

    private final SchedulerContext context;
    private final Instant now;
    private final StringBuilder text = new StringBuilder();

    private SchedulerStatusPage(SchedulerContext context) {
        this.context = context;
        this.now = context.clocks().now();
    }

    /** The page of the active scheduler. */
    static String of(
            SchedulerContext context,
            SchedulerState state,
            FinishedJobs finished,
            ExpiredBlocks expired,
            RetentionHolds holds) {
        SchedulerStatusPage page = new SchedulerStatusPage(context);
        page.blocks(state);
        page.expired(state.retention(), expired);
        page.holds(state.retention(), holds);
        page.running(state);
        page.setAside(state);
        page.finished(finished);
        return page.text.toString();
    }

    private void title(String title) {
        text.append(text.isEmpty() ? "" : "\n").append(title).append('\n');
    }

    private void blocks(SchedulerState state) {
        title("Blocks");
        TextTable table =
                new TextTable("TENANT", "BLOCKS", "BYTES", "TRACES", "OLDEST", "COMPACTED");
        for (TenantId tenant : new TreeSet<>(context.blocks().tenants())) {
            TenantBlocks blocks = context.blocks().blocks(tenant);
            List<BlockMeta> live = blocks.live();
            table.row(
                    tenant,
                    number(live.size()),
                    number(live.stream().mapToLong(BlockMeta::size).sum()),
                    number(live.stream().mapToLong(BlockMeta::totalObjects).sum()),
                    live.stream()
                            .map(BlockMeta::endTime)
                            .min(Instant::compareTo)
                            .map(this::ago)
                            .orElse("-"),
                    number(blocks.compacted().size()));
        }
        text.append(table);
        if (!state.commits().isEmpty()) {
            text.append(state.commits().size()).append(" commits are not finished\n");
        }
    }

    private void expired(RetentionState retention, ExpiredBlocks expired) {
        title("Expired blocks (restored if retention keeps them again)");
        TextTable table =
                new TextTable("TENANT", "BLOCKS", "BYTES", "NEWEST", "DELETION", "REASON");
        for (TenantId tenant : new TreeSet<>(context.blocks().tenants())) {
            Map<ExpiredBlocks.Expiry, List<BlockMeta>> groups = new LinkedHashMap<>();
            try {
                for (ExpiredBlocks.Expired block : expired.of(tenant)) {
                    groups.computeIfAbsent(block.expiry(), _ -> new ArrayList<>())
                            .add(block.meta());
                }
            } catch (IOException e) {
                table.row(tenant, "?", "?", "?", "?", String.valueOf(e.getMessage()));
            }
            groups.forEach((expiry, blocks) ->
                    table.row(
                            tenant,
                            number(blocks.size()),
                            number(context.sizes().of(blocks)),
                            ago(RetentionPlan.oldestFirst(blocks).getLast().endTime()),
                            retention.isHeld(expiry.hold()) ? "delayed" : "scheduled",
                            expiry.reason()));
        }
        text.append(table);
    }

    private void holds(RetentionState retention, RetentionHolds holds) {
        if (retention.holds().isEmpty()) {
            return;
        }
        title("Delayed deletions (backend_worker.compaction.bulk_delete_delay)");
        TextTable table = new TextTable("TENANT", "RUNNING TIME LEFT", "CAUSE");
        for (RetentionState.Hold hold : retention.holds()) {
            table.row(hold.tenant(), seconds(holds.remaining(hold)), hold.detail());
        }
        text.append(table);
    }

    private void running(SchedulerState state) {
        title("Running jobs");
        TextTable table = new TextTable("JOB", "KIND", "TENANT", "BLOCKS", "BEGAN", "WORKER");
        for (RunningJob job : state.jobs()) {
            table.row(
                    job.id(),
                    job.kind().text(),
                    job.tenant(),
                    job.inputs().size(),
                    ago(job.began()),
                    job.worker());
        }
        text.append(table);
    }

    private void setAside(SchedulerState state) {
        title("Blocks excluded from jobs");
        TextTable table = new TextTable("TENANT", "BLOCK", "FAILURES", "UNTIL", "REASON");
        for (BlockFailure failure : state.failures()) {
            if (failure.setsAside(now)) {
                table.row(
                        failure.tenant(),
                        failure.block(),
                        failure.failures(),
                        failure.until().truncatedTo(ChronoUnit.SECONDS),
                        failure.reason());
            }
        }
        text.append(table);
    }

    private void finished(FinishedJobs finished) {
        title("Last jobs");
        TextTable table = new TextTable("KIND", "TENANT", "BLOCKS", "ENDED", "TOOK", "RESULT");
        finished.all().stream()
                .limit(MAX_FINISHED)
                .forEach(f ->
                        table.row(
                                f.job().kind().text(),
                                f.job().tenant(),
                                f.job().inputs().size(),
                                ago(f.ended()),
                                seconds(Duration.between(f.job().began(), f.ended())),
                                (f.succeeded() ? "" : "failed: ") + f.outcome()));
        text.append(table);
    }

    private static String number(long number) {
        return "%,d".formatted(number);
    }

    private String ago(Instant time) {
        return seconds(Duration.between(time, now)) + " ago";
    }

    /** The largest units: {@code 3d4h}, {@code 2m5s}. */
    private static String seconds(Duration time) {
        long s = Math.max(0, time.toSeconds());
        if (s >= 86400) {
            return s / 86400 + "d" + s % 86400 / 3600 + "h";
        }
        if (s >= 3600) {
            return s / 3600 + "h" + s % 3600 / 60 + "m";
        }
        return s >= 60 ? s / 60 + "m" + s % 60 + "s" : s + "s";
    }
}
