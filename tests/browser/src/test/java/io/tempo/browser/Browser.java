package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Assumptions;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;
import org.openqa.selenium.support.ui.WebDriverWait;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The system's Chromium, headless. Look-ups wait for their elements to appear. */
final class Browser implements AutoCloseable {

    /**
     * Only a page that hangs reaches this timeout. axe-core needs more than half a minute when it
     * shares one processor with the tests of other modules. Selenium itself gives up after three
     * minutes. {@code -Dbrowser.seconds} shortens it while a test is being written.
     */
    private static final Duration HANGS = Duration.ofSeconds(Long.getLong("browser.seconds", 150));

    private static final Pattern REQUEST =
            Pattern.compile(
                    "\"Network.requestWillBeSent\".*\"request\":\\{.*?\"url\":\"([^\"]*)\"");
    private static final String AXE = axe();

    /** One script checks all elements: each separate driver call would take about as long. */
    private static final String FIND =
            """
            const [path, text] = arguments;
            let found = [document];
            for (const selector of path.split(' >>> ')) {
              found = found.flatMap(root => [...(root.shadowRoot ?? root).querySelectorAll(selector)]);
            }
            // An option counts as visible if its select element is.
            const isThere = element => (element.closest('select') ?? element)
              .checkVisibility({ opacityProperty: true, visibilityProperty: true });
            const read = element => element.innerText ?? element.textContent; // SVG: no innerText
            return found.find(element => isThere(element)
              && read(element).replace(/[^\\S\\n]+/g, ' ').includes(text)) ?? null;
            """;

    /** Counts the requests of a page, other than its probes; runs before its own scripts. */
    private static final String COUNT_REQUESTS =
            """
            window.requests = { started: 0, ended: 0, texts: [] };
            window.fetch = (fetch => (...request) => {
              if (request[1]?.method === 'HEAD') return fetch(...request);
              requests.started++;
              const body = request[1]?.body;
              requests.texts.push(request[0] + (ArrayBuffer.isView(body) ? new TextDecoder().decode(body) : ''));
              return fetch(...request).finally(() => requests.ended++);
            })(window.fetch);
            """;

    /**
     * Checks that a page is idle for two frames. Preact runs effects, which add key listeners and
     * reset selections, only after a frame; and a response may move or replace any element. A
     * search that waits for a sign-in does not count as running.
     */
    private static final String IS_IDLE =
            """
            const frame = () => new Promise(done => requestAnimationFrame(() => setTimeout(done)));
            const ended = requests.ended;
            return frame().then(frame).then(() => requests.started === ended
                && !document.querySelector('body:not(:has(dialog[open])) :is(.progress.running, .older)'));
            """;

    private final ChromeDriver driver;

    /** The driver kills only the process that it started, which on Debian is a wrapper script. */
    private final List<ProcessHandle> processes;

    private Browser(Path program, Path driverProgram) {
        ChromeOptions options = new ChromeOptions();
        options.setBinary(program.toFile());
        options.addArguments("--headless", "--no-sandbox", "--hide-scrollbars", "--disable-gpu");
        LoggingPreferences logs = new LoggingPreferences();
        logs.enable(LogType.BROWSER, Level.ALL);
        logs.enable(LogType.PERFORMANCE, Level.ALL);
        options.setCapability(ChromeOptions.LOGGING_PREFS, logs);
        options.setExperimentalOption("perfLoggingPrefs", Map.of("enablePage", false));
        List<ProcessHandle> others = ProcessHandle.current().descendants().toList();
        driver =
                new ChromeDriver(
                        new ChromeDriverService.Builder()
                                .usingDriverExecutable(driverProgram.toFile())
                                .usingAnyFreePort()
                                .build(),
                        options);
        processes = ProcessHandle.current().descendants().filter(p -> !others.contains(p)).toList();
        driver.manage().timeouts().scriptTimeout(HANGS);
        size(1440, 900);
        runFirst(COUNT_REQUESTS);
    }

    /**
     * Starts a browser; without one on this machine the test is skipped, or fails with {@code
     * -Dbrowser=required}.
     */
    static Browser start() {
        // The headless shell needs a fifth less CPU than the full browser.
        Optional<Path> program =
                find("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome");
        Optional<Path> driver = find("chromedriver");
        boolean there = program.isPresent() && driver.isPresent();
        if (!there && "required".equals(System.getProperty("browser"))) {
            throw new AssertionError("Chromium or chromedriver is missing");
        }
        Assumptions.assumeTrue(
                there, "the web UI is not tested: install chromium and chromium-driver");
        return new Browser(program.orElseThrow(), driver.orElseThrow());
    }

    private static Optional<Path> find(String... names) {
        List<String> folders = List.of(System.getenv("PATH").split(File.pathSeparator));
        return Stream.of(names)
                .flatMap(name -> folders.stream().map(folder -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    void open(String address) {
        driver.get(address);
    }

    /** An open page of a test's own server. */
    interface Visit extends AutoCloseable {
        /** Leaves the page, which would poll the stopping server and log its refusals. */
        @Override
        void close();
    }

    Visit visit(String address) {
        open(address);
        return () -> open("about:blank");
    }

    /** Opens another tab, and returns to this one. */
    Tab openTab(String address) {
        String first = driver.getWindowHandle();
        String handle = driver.switchTo().newWindow(WindowType.TAB).getWindowHandle();
        runFirst(COUNT_REQUESTS);
        open(address);
        driver.switchTo().window(first);
        return new Tab(first, handle);
    }

    /** A further tab, with the cookies and the storage of the first. */
    final class Tab implements AutoCloseable {
        private final String first;
        private final String handle;

        private Tab(String first, String handle) {
            this.first = first;
            this.handle = handle;
        }

        /** Takes steps in this tab, and returns to the first. */
        void visit(Runnable steps) {
            driver.switchTo().window(handle);
            try {
                steps.run();
            } finally {
                driver.switchTo().window(first);
            }
        }

        @Override
        public void close() {
            visit(driver::close);
        }
    }

    String address() {
        return driver.getCurrentUrl();
    }

    /** Goes to an address of the open UI as its links do, and waits for the responses. */
    void follow(String address) {
        driver.executeScript(
                "history.pushState(null, '', arguments[0]); dispatchEvent(new Event('popstate'))",
                address);
        awaitIdle();
    }

    void reload() {
        driver.navigate().refresh();
    }

    void back() {
        awaitIdle();
        driver.navigate().back();
    }

    /** Clears the browser storage of an origin. */
    void forget(String origin) {
        driver.executeCdpCommand(
                "Storage.clearDataForOrigin", Map.of("origin", origin, "storageTypes", "all"));
    }

    /** Runs a script in the current page. */
    void run(String script) {
        driver.executeScript(script);
    }

    /** Sets the viewport size in pixels. */
    void size(int width, int height) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    /** Emulates the system's light or dark colour scheme. */
    void theme(String theme) {
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of(
                        "features",
                        List.of(Map.of("name", "prefers-color-scheme", "value", theme))));
    }

    /**
     * Waits for the first element that matches a CSS selector and contains a text. The part after
     * {@code >>>} is looked up in the shadow root of the element before it. {@code #query} is the
     * query field, once its editor has loaded.
     */
    WebElement see(String selector, String text) {
        String path = selector.equals("#query") ? "#query >>> .cm-content" : selector;
        return new WebDriverWait(driver, HANGS, Duration.ofMillis(100))
                .withMessage(() -> selector + " with '" + text + "' in: " + text())
                .until(d -> (WebElement) driver.executeScript(FIND, path, text));
    }

    /** Waits until the TraceQL of the typed text, which is folded at first, contains a text. */
    void seeTranslation(String text) {
        String script =
                "return"
                    + " !!document.querySelector('.translation')?.textContent.includes(arguments[0])";
        new WebDriverWait(driver, HANGS, Duration.ofMillis(100))
                .withMessage(() -> "no translation with " + text + " at " + address())
                .until(d -> (Boolean) driver.executeScript(script, text));
    }

    /** Waits until the page has the response to a request whose URL contains this text. */
    void awaitAnswer(String part) {
        String script =
                "return performance.getEntriesByType('resource')"
                        + ".some(({ name }) => name.includes(arguments[0]))";
        new WebDriverWait(driver, HANGS, Duration.ofMillis(100))
                .withMessage(() -> "no answer to " + part)
                .until(d -> (Boolean) driver.executeScript(script, part));
    }

    /** The URLs of the page's answered requests, once it has loaded. */
    List<String> requests() {
        awaitIdle();
        String script = "return performance.getEntriesByType('resource').map(({ name }) => name)";
        return ((List<?>) driver.executeScript(script)).stream().map(String::valueOf).toList();
    }

    /**
     * Counts the requests that the page has sent, answered or not, whose address or body has a
     * text.
     */
    long countRequests(String text) {
        String script = "return requests.texts.filter(one => one.includes(arguments[0])).length";
        return (Long) driver.executeScript(script, text);
    }

    /**
     * Waits until the page has sent a request whose address or body has a text; it need not be
     * answered.
     */
    void awaitRequest(String text) {
        String script = "return requests.texts.some(one => one.includes(arguments[0]))";
        new WebDriverWait(driver, HANGS, Duration.ofMillis(50))
                .withMessage(() -> "no request for " + text)
                .until(d -> (Boolean) driver.executeScript(script, text));
    }

    void awaitIdle() {
        new WebDriverWait(driver, HANGS, Duration.ofMillis(50))
                .withMessage(() -> "the page is still loading: " + text())
                .until(d -> (Boolean) driver.executeScript(IS_IDLE));
    }

    /** Waits until the page has drawn so many frames, and has run the effects that follow them. */
    void awaitFrames(int frames) {
        for (int i = 0; i < frames; i++) {
            driver.executeAsyncScript("requestAnimationFrame(() => setTimeout(arguments[0]))");
        }
    }

    /** As {@link #see}, once the page is ready for input. */
    private WebElement target(String selector, String text) {
        see(selector, text);
        awaitIdle();
        return see(selector, text);
    }

    void click(String selector, String text) {
        target(selector, text).click();
    }

    /** Moves the pointer onto an element. */
    void point(String selector) {
        new Actions(driver).moveToElement(target(selector, "")).perform();
    }

    /** Replaces the text of a field, then presses Enter. */
    void enter(String selector, String text) {
        WebElement field = target(selector, "");
        field.sendKeys(Keys.chord(Keys.CONTROL, "a"), Keys.DELETE, text, Keys.ENTER);
    }

    void type(String selector, CharSequence... keys) {
        target(selector, "").sendKeys(keys);
    }

    /** Types at the cursor, as a user does; the driver would first move to the end of the text. */
    void press(CharSequence... keys) {
        awaitIdle();
        new Actions(driver).sendKeys(keys).perform();
    }

    /** Drags over an element; the coordinates are fractions of its width and height. */
    void drag(String selector, double left, double top, double right, double bottom) {
        WebElement area = target(selector, "");
        Dimension size = area.getSize();
        new Actions(driver)
                .moveToElement(area, fromCentre(left, size.width), fromCentre(top, size.height))
                .clickAndHold()
                .moveToElement(area, fromCentre(right, size.width), fromCentre(bottom, size.height))
                .release()
                .perform();
    }

    private static int fromCentre(double fraction, int pixels) {
        return (int) Math.round((fraction - 0.5) * pixels);
    }

    /** Drops a file on the page. */
    void drop(String name, String content) {
        driver.executeScript(
                """
                const dataTransfer = new DataTransfer();
                dataTransfer.items.add(new File([arguments[1]], arguments[0]));
                document.body.dispatchEvent(new DragEvent('drop', {dataTransfer, bubbles: true}));
                """,
                name,
                content);
    }

    /** Chooses a file in a file input. */
    void choose(String selector, Path file) {
        driver.findElement(By.cssSelector(selector)).sendKeys(file.toString());
    }

    /** Saves downloads to a folder without a prompt. */
    void saveIn(Path folder) {
        driver.executeCdpCommand(
                "Browser.setDownloadBehavior",
                Map.of("behavior", "allow", "downloadPath", folder.toString()));
    }

    /** Waits until a download is complete, and returns it. */
    Path saved(Path file) {
        return new WebDriverWait(driver, HANGS, Duration.ofMillis(100))
                .withMessage(() -> "waiting for " + file)
                .until(d -> file.toFile().length() > 0 ? file : null);
    }

    /** The texts of the children of each element, such as the cells of a table's rows. */
    @SuppressWarnings("unchecked")
    List<List<String>> rows(String selector) {
        see(selector, "");
        return (List<List<String>>)
                driver.executeScript(
                        "return [...document.querySelectorAll(arguments[0])]"
                                + ".map(row => [...row.children].map(cell => cell.textContent))",
                        selector);
    }

    /**
     * As {@link #rows}, without waiting, and with the address of each cell's first link, or "",
     * after its text.
     */
    @SuppressWarnings("unchecked")
    List<List<List<String>>> links(String selector) {
        return (List<List<List<String>>>)
                driver.executeScript(
                        """
                        return [...document.querySelectorAll(arguments[0])].map(row =>
                          [...row.children].map(cell => [cell.textContent,
                            (cell.querySelector('a') ?? cell).getAttribute('href') ?? '']));
                        """,
                        selector);
    }

    int count(String selector) {
        return driver.findElements(By.cssSelector(selector)).size();
    }

    /** Runs a test script; returns the name of each test with its failure, or "" if it passed. */
    @SuppressWarnings("unchecked")
    List<List<String>> test(String script) {
        return (List<List<String>>)
                driver.executeScript("tested = []; " + script + "; return tested");
    }

    /** Runs a script in each page before the page's own. */
    void runFirst(String script) {
        driver.executeCdpCommand("Page.addScriptToEvaluateOnNewDocument", Map.of("source", script));
    }

    /** Runs a script that passes a list of numbers to its last argument, a callback. */
    double[] measure(String script) {
        driver.manage().timeouts().scriptTimeout(HANGS);
        List<?> numbers = (List<?>) driver.executeAsyncScript(script);
        return numbers.stream().mapToDouble(n -> ((Number) n).doubleValue()).toArray();
    }

    private String text() {
        return driver.findElement(By.tagName("body")).getText();
    }

    /** The page must not be wider than the window. */
    void checkWidth() {
        awaitNoOverflow("return document.documentElement.scrollWidth - innerWidth", "the window");
    }

    /** An element's content must not overflow it: users do not expect to scroll there. */
    void checkWidth(String selector) {
        String script =
                "const {scrollWidth, clientWidth} = document.querySelector(arguments[0]);"
                        + "return scrollWidth - clientWidth";
        awaitNoOverflow(script, selector);
    }

    /** Charts follow a new size of the window only with the next frames. */
    private void awaitNoOverflow(String script, String what) {
        new WebDriverWait(driver, HANGS, Duration.ofMillis(50))
                .withMessage(() -> "content is wider than " + what + " at " + address())
                .until(_ -> driver.executeScript(script, what).equals(0L));
    }

    /**
     * Asserts that since the last call there was no console error, which includes violations of the
     * Content Security Policy, and no request to a server outside this machine. The page validates
     * queries on the server, and browsers log a rejection as an error.
     *
     * @param expected parts of messages to ignore
     */
    void checkLogs(String... expected) {
        assertThat(driver.manage().logs().get(LogType.BROWSER).getAll())
                .filteredOn(entry -> entry.getLevel().intValue() >= Level.WARNING.intValue())
                .filteredOn(entry -> !entry.getMessage().contains("start=1&end=2 - Failed to load"))
                // A page that is still open probes the server of an earlier test.
                .filteredOn(entry -> !entry.getMessage().contains("/ui/ - Failed to load"))
                .filteredOn(entry -> Stream.of(expected).noneMatch(entry.getMessage()::contains))
                .isEmpty();
        for (LogEntry entry : driver.manage().logs().get(LogType.PERFORMANCE)) {
            Matcher request = REQUEST.matcher(entry.getMessage());
            if (request.find()) {
                assertThat(request.group(1)).matches("(http://localhost:|data:|blob:|file:).*");
            }
        }
    }

    /**
     * Asserts that axe-core finds no accessibility violation in the current page.
     *
     * @param rules the axe-core rules to check; all if empty
     */
    void checkAccessibility(String... rules) {
        awaitIdle();
        if (!(Boolean) driver.executeScript("return 'axe' in window")) {
            driver.executeScript(AXE);
        }
        Object found =
                driver.executeAsyncScript(
                        """
                        const [rules, done] = arguments;
                        // Contrast is checked on the final colours, not during a transition.
                        const still = new CSSStyleSheet();
                        still.replaceSync('* { animation: none !important; transition: none !important }');
                        document.adoptedStyleSheets = [...document.adoptedStyleSheets, still];
                        axe.run(document, { resultTypes: ['violations'], ...(rules.length ? { runOnly: rules } : {}) }).then(
                          ({ violations }) => done(violations.map(({ id, help, nodes }) =>
                            `${id}: ${help}\\n` + nodes.slice(0, 3).map(({ html, any }) =>
                              `  ${html} ${any.map(({ message }) => message).join(', ')}`).join('\\n'))),
                          failure => done([String(failure)]));
                        """,
                        List.of(rules));
        assertThat((List<?>) found).as(address()).isEmpty();
    }

    private static String axe() {
        try (InputStream in = Browser.class.getResourceAsStream("/axe.min.js")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    byte[] picture() {
        return driver.getScreenshotAs(OutputType.BYTES);
    }

    @Override
    public void close() {
        driver.quit();
        processes.forEach(ProcessHandle::destroyForcibly);
    }
}
