package io.tempo.browser;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/** Gives each test a server of its own, for pages that must show only that test's spans. */
@ExtendWith(ShopInBrowser.class)
abstract class WithEmptyServer {

    RunningTempo tempo;

    @BeforeEach
    void start(@TempDir Path data) throws Exception {
        tempo = new RunningTempo(data);
    }

    @AfterEach
    void stop(Browser browser) {
        browser.open("about:blank");
        tempo.close();
    }
}
