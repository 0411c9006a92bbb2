package io.tempo.app.process;

import io.tempo.core.config.Target;

import java.io.IOException;
import java.util.Optional;

/** What a target consists of. */
interface Composition {

    /** The composition of a target. */
    static Composition of(Target target) {
        return switch (target) {
            case ALL -> new AllInOne();
            case DISTRIBUTOR -> new DistributorProcess();
            case BLOCK_BUILDER -> new BlockBuilderProcess();
            case QUERY_FRONTEND -> new QueryFrontendProcess();
            case QUERIER -> new QuerierProcess();
            case LIVE_STORE -> new LiveStoreProcess();
            case BACKEND_SCHEDULER -> new BackendSchedulerProcess();
            case BACKEND_WORKER -> new BackendWorkerProcess();
            case METRICS_GENERATOR -> new MetricsGeneratorProcess();
        };
    }

    /**
     * Makes the parts, in the order of what they need, and starts them. Calls {@link Shell#listen}
     * once all routes are added; what takes in data or work from outside starts after it.
     *
     * @throws IOException if a part cannot start
     * @throws IllegalArgumentException naming a key of the configuration that is missing or wrong
     */
    void start(Shell shell) throws IOException;

    /** The receivers of spans, if the target has them; after {@link #start}. */
    default Optional<Intake> intake() {
        return Optional.empty();
    }

    /** A line to print at the start, after those of {@link ListenAddresses}. */
    default Optional<String> dataLocation(Shell shell) {
        return Optional.empty();
    }
}
