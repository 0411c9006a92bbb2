package io.tempo.app.process;

import io.tempo.app.ui.UiSettings;
import io.tempo.app.ui.WebUi;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.config.Config;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.server.CorsDecorator;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.distributor.TraceFileConversionApi;
import io.tempo.querier.api.QueryApi;
import io.tempo.querier.api.pins.PinPolicy;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.sources.RecentSource;

import java.io.IOException;
import java.time.Duration;

/** The public query API of a process. */
final class FrontendApi {

    private FrontendApi() {}

    /** Makes a query-frontend, and adds its routes and streams, and the web UI. */
    static void add(
            Shell shell,
            RecentSource recent,
            BlockStore store,
            BlockList blocks,
            JobQueue queue,
            FrontendMetrics metrics)
            throws IOException {
        Config config = shell.config();
        Duration readable = config.storage().trace().blocklistPoll().multipliedBy(2);
        ResultCache results =
                ResultCache.of(blocks, shell.memory().bytes(MemoryShare.RESULT_CACHE));
        results.bindMetrics(shell.metrics());
        shell.memory().addCache(MemoryShare.RESULT_CACHE, results::resize);
        QueryFrontend frontend =
                new QueryFrontend(
                        new QueryFrontend.Stores(
                                recent, blocks, shell.indexes(store), readable),
                        results,
                        queue,
                        config.queryFrontend(),
                        shell.memory().pool().queries(),
                        metrics,
                        shell.clock());
        QueryApi api =
                new QueryApi(
                        frontend,
                        config.queryFrontend(),
                        shell.tenants()::queryLimits,
                        shell.clock());
        shell.serving("query-frontend", api);
        QueriesInProgress queries =
                shell.intake(
                        "queries",
                        new QueriesInProgress(config.server().gracefulShutdownTimeout()));
        String prefix = config.httpApiPrefix() + "/api/";
        api.register(shell.http(), config.httpApiPrefix());
        PinPolicy pinRules =
                new PinPolicy(
                        tenant -> shell.tenants().overrides().forTenant(tenant).pins(),
                        redactions(shell, store)::version);
        api.registerPins(shell.http(), config.httpApiPrefix(), store.pins(), pinRules);
        TraceFileConversionApi.register(shell.http(), config.httpApiPrefix(), frontend.answerBudget());
        queries.watch(shell.http(), prefix);
        shell.http().decoratorUnder(prefix, CorsDecorator.forQueries(config.queryFrontend().cors()));
        WebUi.register(
                shell.http(),
                config.httpApiPrefix(),
                new UiSettings(config, shell.loaded().zeroConfig(), shell.tenants()::queryLimits, shell.storedSize(blocks)::of));
        AlertingModule.add(shell, frontend, blocks);
        shell.grpc(server -> api.registerStreams(server, config.httpApiPrefix()));
        shell.grpc(server -> queries.watchStreams(server, config.httpApiPrefix()));
    }

    /** The redactions as they are in the store, whichever process carries them out. */
    static RedactionManager redactions(Shell shell, BlockStore store) {
        SharedState state =
                new SharedState(
                        store.objects(),
                        BackendScheduler.STATE,
                        "query-frontend " + HostName.get(),
                        shell.clock());
        return RedactionManager.of(state, store.objects(), shell.clock());
    }
}
