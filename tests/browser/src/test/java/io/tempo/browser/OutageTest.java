package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.Endpoint;

import io.tempo.app.cluster.StatusReportSender;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.ReportsGrpc;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;

/** A query-frontend whose Kafka is down, at first without a querier. */
@FullSuite
@ExtendWith(ShopInBrowser.class)
class OutageTest {

    private static final String ADDRESSES =
            """
            ingest: {kafka: {address: "localhost:%d", topic: tempo}}
            querier: {frontend_worker: {frontend_address: "localhost:%d"}}
            """;

    /** Reserves a port on which nothing listens. */
    @AutoClose private final Socket refusing = new Socket();

    @Test
    void pagesNameTheCauseOnce(Browser browser, @TempDir Path data) throws Exception {
        try (RunningTempo monolith = new RunningTempo(data)) {
            monolith.send(Shop.busy(10, 600));
        }
        refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        int closed = refusing.getLocalPort();
        try (RunningTempo frontend =
                        new RunningTempo(
                                data,
                                "target: query-frontend",
                                ADDRESSES.formatted(closed, closed));
                var _ = browser.visit(frontend.address("/ui/"))) {
            browser.see(".outage", "No querier is connected");
            try (var _ =
                    new RunningTempo(
                            data,
                            "target: querier",
                            ADDRESSES.formatted(closed, frontend.grpcPort()))) {
                for (String page : List.of("search", "explore", "errors", "map", "incidents")) {
                    browser.open(frontend.address("/ui/?p=" + page));
                    browser.see(".outage", "Kafka does not respond. The spans of the last minutes");
                    assertThat(browser.count(".outage summary")).isOne();
                    assertThat(browser.rows("main").toString()).as(page).doesNotContain("Kafka");
                }
                browser.checkAccessibility();
                browser.click(".outage a", "Status");
                browser.see(".state .trouble", "Kafka has not responded");
                browser.see("h1", "Degraded");
                browser.see(".state .note", "No report has arrived");
                browser.see(".path-part.is-wrong", "Kafka");
                assertThat(browser.count(".path-part.is-wrong")).isOne();
                checkManyInstances(browser, frontend);
            }
        }
        browser.checkLogs("status of 50", "ERR_CONNECTION");
    }

    private static void checkManyInstances(Browser browser, RunningTempo frontend)
            throws IOException {
        try (GrpcChannels channels =
                        GrpcChannels.of(
                                "test",
                                ConfigLoader.defaults()
                                        .querier()
                                        .frontendWorker()
                                        .grpcClientConfig());
                StatusReportSender<Endpoint> sender =
                        new StatusReportSender<>(
                                () -> List.of(Endpoint.of("localhost", frontend.grpcPort())),
                                address ->
                                        channels.client(address, ReportsGrpc.ReportsStub.class))) {
            for (int i = 0; i < 200; i++) {
                sender.send(
                        InstanceReport.newBuilder()
                                .setTarget("distributor")
                                .setInstance("<b>pod-" + i)
                                // A silent one could leave the list after 20 s, as replaced.
                                .setStopped(true)
                                .build());
            }
            browser.see(".instances h2", "202 instances");
        }
        assertThat(browser.count(".config[open]")).isZero();
        browser.enter(".instances input", "distributor pod-199");
        browser.see(".instances h2", "1 of 202");
        browser.see(".instances tbody th", "<b>pod-199");
        browser.checkAccessibility();
        try {
            browser.size(390, 800);
            browser.checkWidth();
        } finally {
            browser.size(1440, 900);
        }
    }
}
