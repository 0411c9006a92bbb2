package io.tempo.browser;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A reverse proxy with HTTP/1.1, which can hold or refuse requests, and can be restarted. */
final class Gateway implements AutoCloseable {

    private record Rule(Predicate<String> applies, Supplier<HttpResponse> response) {}

    private final WebClient upstream;
    private final List<Rule> rules = new CopyOnWriteArrayList<>();
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final List<String> open = new CopyOnWriteArrayList<>();
    private volatile Predicate<String> isHeld = _ -> false;
    private volatile CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile String tenant;
    private Server server;
    private int port;

    Gateway(RunningTempo tempo) {
        upstream = WebClient.of(tempo.address("").replace("http://localhost", "h1c://127.0.0.1"));
        start();
    }

    /** Starts, or starts again on the same port. */
    void start() {
        server =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                        .connectionDrainDuration(Duration.ZERO)
                        .requestTimeoutMillis(0)
                        .serviceUnder("/", this::serve)
                        .build();
        server.start().join();
        port = server.activeLocalPort();
    }

    /** Replaces the tenant of all requests. */
    void setTenant(String name) {
        tenant = name;
    }

    private HttpResponse serve(ServiceRequestContext ctx, HttpRequest sent) {
        HttpRequest request =
                tenant == null
                        ? sent
                        : sent.withHeaders(sent.headers().toBuilder().set("x-scope-orgid", tenant));
        String line = request.method() + " " + request.path();
        received.add(line);
        open.add(line);
        var _ = ctx.log().whenComplete().thenRun(() -> open.remove(line));
        if (isHeld.test(line)) {
            return HttpResponse.of(released.thenApply(_ -> upstream.execute(request)));
        }
        return rules.stream()
                .filter(rule -> rule.applies().test(line))
                .findFirst()
                .map(rule -> rule.response().get())
                .orElseGet(() -> upstream.execute(request));
    }

    String address(String path) {
        return "http://localhost:" + port + path;
    }

    /** Holds the requests whose method and path match a pattern, until {@link #heal}. */
    void hold(String pattern) {
        isHeld = line -> line.matches(pattern);
    }

    /** Responds by itself to the requests that match a pattern, until {@link #heal}. */
    void respond(String pattern, Supplier<HttpResponse> response) {
        rules.addFirst(new Rule(line -> line.matches(pattern), response));
    }

    void heal() {
        rules.clear();
        isHeld = _ -> false;
        released.complete(null);
        released = new CompletableFuture<>();
    }

    long countReceived(String pattern) {
        return received.stream().filter(line -> line.matches(pattern)).count();
    }

    /** Counts the requests that the browser is still waiting for. */
    long countOpen(String pattern) {
        return open.stream().filter(line -> line.matches(pattern)).count();
    }

    @Override
    public void close() {
        server.stop().join();
    }
}
