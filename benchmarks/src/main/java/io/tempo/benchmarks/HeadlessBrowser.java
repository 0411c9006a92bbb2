package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.json.Json;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Chromium, driven by the WebDriver protocol, which records what a page asks. Not thread-safe. */
final class HeadlessBrowser implements AutoCloseable {

    private static final Pattern STARTED = Pattern.compile("started successfully on port (\\d+)");

    /**
     * The script that runs before those of each page. Requests after a long timer are refreshes or
     * retries, so these timers do not run. The deadline of deferred requests is an {@code
     * AbortSignal}, and stays.
     */
    private static final String RECORD =
            """
            const [clock, content = ''] = location.hash.slice(1).split('/');
            const lag = Date.now() - Number(clock);
            Date.now = (now => () => now() - lag)(Date.now);
            window.setTimeout = (set => (task, millis) => (millis >= 1000 ? 0 : set(task, millis)))(setTimeout);
            window.setInterval = () => 0;
            window.exchanges = [];
            window.watched = { selector: decodeURIComponent(content) };
            new MutationObserver(() => {
              if (watched.selector && document.querySelector(watched.selector)) {
                watched.shown ??= performance.now();
              }
            }).observe(document, { childList: true, subtree: true });
            window.fetch = (fetch => (address, options) => {
              const one = { uri: new URL(address, location).href, began: performance.now(), status: 0, body: '' };
              exchanges.push(one);
              const response = fetch(address, options);
              response
                .then(async (whole) => {
                  const copy = whole.clone();
                  one.body = await copy.text();
                  // A diagnosis of a long range always has limits, which its warnings name.
                  const { partial } = JSON.parse(copy.headers.get('x-tempo-caveats') ?? '{}');
                  const isLimitedDiagnosis = !partial && one.body.includes('"warnings":');
                  one.partial = isLimitedDiagnosis ? '' : (copy.headers.get('x-tempo-partial') ?? '');
                  one.status = copy.status;
                })
                .catch((failure) => { one.aborted = options?.signal?.aborted; one.body = String(failure); })
                .finally(() => (one.ended = performance.now()));
              return response;
            })(window.fetch);
            """;

    /** Waits until nothing has been asked for a second and a half, then takes the exchanges. */
    private static final String AWAIT =
            """
            const pause = () => new Promise((done) => setTimeout(done, 100));
            return (async () => {
              for (let quiet = 0, known = 0; quiet < 15; known = exchanges.length) {
                await pause();
                quiet = exchanges.length === known && exchanges.every(({ ended }) => ended) ? quiet + 1 : 0;
              }
              return exchanges.splice(0).filter(({ aborted }) => !aborted);
            })();
            """;

    private static final String CLICK =
            """
            window.watched = { selector: arguments[1] };
            const button = document.querySelector(arguments[0]);
            button?.click();
            return button !== undefined;
            """;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Process driver;
    private String address;

    /**
     * A request of a page and its response.
     *
     * @param began seconds since the page was opened, as is {@code ended}
     * @param status 0 if there was no response
     * @param partial why the answer is incomplete; else empty
     */
    record Exchange(URI uri, double began, double ended, int status, String partial, String body) {}

    /**
     * Starts the browser.
     *
     * @throws IOException if Chromium or chromedriver is not on the path
     */
    HeadlessBrowser() throws IOException, InterruptedException {
        String program =
                find("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome");
        driver =
                new ProcessBuilder(find("chromedriver"), "--port=0")
                        .redirectErrorStream(true)
                        .start();
        try {
            address = "http://127.0.0.1:" + awaitPort() + "/session";
            Map<String, Object> wanted =
                    Map.of(
                            "timeouts",
                            Map.of("script", BenchmarkApiClient.TIMEOUT.toMillis()),
                            "goog:chromeOptions",
                            Map.of(
                                    "binary",
                                    program,
                                    "args",
                                    List.of(
                                            "--headless",
                                            "--no-sandbox",
                                            "--disable-gpu",
                                            "--window-size=1440,900")));
            address +=
                    "/"
                            + post("", Map.of("capabilities", Map.of("alwaysMatch", wanted)))
                                    .path("sessionId")
                                    .asText();
            post(
                    "/goog/cdp/execute",
                    Map.of(
                            "cmd",
                            "Page.addScriptToEvaluateOnNewDocument",
                            "params",
                            Map.of("source", RECORD)));
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    private static String find(String... names) throws IOException {
        List<String> folders = List.of(System.getenv("PATH").split(File.pathSeparator));
        Optional<Path> found =
                Stream.of(names)
                        .flatMap(name -> folders.stream().map(folder -> Path.of(folder, name)))
                        .filter(Files::isExecutable)
                        .findFirst();
        return found.orElseThrow(() ->
                        new IOException(
                                "the pages need "
                                        + String.join(" or ", names)
                                        + " on the path; or use --ask questions"))
                .toString();
    }

    private String awaitPort() throws IOException {
        BufferedReader output = driver.inputReader();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            Matcher started = STARTED.matcher(line);
            if (started.find()) {
                // A full pipe would stop the driver.
                Thread.ofPlatform()
                        .daemon()
                        .start(new FutureTask<>(() -> output.transferTo(Writer.nullWriter())));
                return started.group(1);
            }
        }
        throw new IOException("chromedriver ended before it listened");
    }

    /**
     * Opens a page whose clock begins at some time, and waits until it asks nothing more.
     *
     * @param content a CSS selector of the page's main content
     */
    List<Exchange> open(URI page, Instant clock, String content)
            throws IOException, InterruptedException {
        String selector = URLEncoder.encode(content, StandardCharsets.UTF_8).replace("+", "%20");
        post("/url", Map.of("url", page + "#" + clock.toEpochMilli() + "/" + selector));
        return await();
    }

    /**
     * Clicks the first button that a CSS selector finds, and returns the requests that follow; none
     * if the page has no such button.
     */
    List<Exchange> click(String button, String content) throws IOException, InterruptedException {
        return run(CLICK, button, content).asBoolean() ? await() : List.of();
    }

    /**
     * Returns when the main content of the last {@link #open} or {@link #click} appeared, in
     * seconds since the page was opened; empty if it has not.
     */
    OptionalDouble contentShown() throws IOException, InterruptedException {
        JsonNode millis = run("return watched.shown ?? null");
        return millis.isNumber()
                ? OptionalDouble.of(millis.asDouble() / 1000)
                : OptionalDouble.empty();
    }

    /** Leaves the page, which might go on asking. */
    void leave() throws IOException, InterruptedException {
        post("/url", Map.of("url", "about:blank"));
    }

    private List<Exchange> await() throws IOException, InterruptedException {
        return run(AWAIT)
                .valueStream()
                .map(one ->
                        new Exchange(
                                URI.create(one.path("uri").asText()),
                                one.path("began").asDouble() / 1000,
                                one.path("ended").asDouble() / 1000,
                                one.path("status").asInt(),
                                one.path("partial").asText(),
                                one.path("body").asText()))
                .toList();
    }

    private JsonNode run(String script, String... arguments)
            throws IOException, InterruptedException {
        return post("/execute/sync", Map.of("script", script, "args", List.of(arguments)));
    }

    private JsonNode post(String command, Object parameters)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(address + command))
                        .POST(
                                HttpRequest.BodyPublishers.ofByteArray(
                                        Json.MAPPER.writeValueAsBytes(parameters)))
                        .build();
        HttpResponse<byte[]> response = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
        JsonNode value = Json.MAPPER.readTree(response.body()).path("value");
        if (response.statusCode() != 200) {
            throw new IOException("the browser failed: " + value.path("message").asText());
        }
        return value;
    }

    @Override
    public void close() {
        driver.descendants().toList().forEach(ProcessHandle::destroy);
        driver.destroy();
        http.close();
    }
}
