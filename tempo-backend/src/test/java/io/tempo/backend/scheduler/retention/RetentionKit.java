package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.time.Duration;
import java.util.UUID;

/** Retention on a {@link SchedulerKit}, with redactions that tests open and close. */
final class RetentionKit implements OpenRedactions {

    RetentionHolds holds;
    boolean hasOpenRedaction;

    private final SchedulerKit kit;
    private RetentionEnforcer retention;

    RetentionKit(SchedulerKit kit) {
        this.kit = kit;
        restart();
    }

    /** Forgets all that is not stored, and takes the kit's current settings. */
    void restart() {
        SchedulerContext context = kit.context();
        ExpiredBlocks expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        holds = new RetentionHolds(kit.stateStore, context);
        retention = new RetentionEnforcer(kit.stateStore, context, expired, holds, this);
    }

    void run() throws IOException {
        retention.run();
    }

    void runAfter(Duration runningTime) throws IOException {
        kit.pass(runningTime);
        run();
    }

    @Override
    public boolean isOpen(TenantId tenant) {
        return hasOpenRedaction;
    }

    @Override
    public boolean allowsRestoring(TenantId tenant, UUID block) {
        return !hasOpenRedaction;
    }
}
