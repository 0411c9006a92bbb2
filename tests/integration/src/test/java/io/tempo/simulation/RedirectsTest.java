package io.tempo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;

import io.tempo.cost.CostInterceptors;
import io.tempo.cost.GeneratedBlocks;
import io.tempo.cost.Regressions;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/** A change of the product must not end a redirect unnoticed. */
class RedirectsTest {

    private static final String SLEEPER = "io.tempo.simulation.RedirectsTest";
    private static final Pattern TEST_CLASS =
            Pattern.compile("(/test|/test-classes|-tests\\.jar!)/io/tempo/");

    @Test
    void everyRedirectMatchesACallOfTheProduct() throws Exception {
        InterceptingLoader loader =
                new InterceptingLoader(
                        Regressions.class, GeneratedBlocks.class, CostInterceptors.class);

        assertThat(loader.ineffectiveRedirects(productClasses())).isEmpty();
    }

    @Test
    void callOfAnotherOverloadIsReported() throws Exception {
        InterceptingLoader loader = new InterceptingLoader(OutdatedInterceptors.class);

        assertThat(loader.ineffectiveRedirects(List.of(Sleeper.class.getName())))
                .contains(
                        "RedirectsTest$OutdatedInterceptors.sleep matches no call in " + SLEEPER,
                        SLEEPER + " calls Ljava/lang/Thread;sleep[long], which is not redirected");
    }

    private static List<String> productClasses() throws IOException {
        return ClassPath.from(ClassLoader.getSystemClassLoader()).getAllClasses().stream()
                .filter(type -> type.getName().startsWith("io.tempo."))
                .filter(type -> !type.getName().startsWith("io.tempo.benchmarks."))
                .filter(type -> !TEST_CLASS.matcher(type.url().toString()).find())
                .map(ClassPath.ClassInfo::getName)
                .toList();
    }

    static final class Sleeper {
        private Sleeper() {}

        static void pause() throws InterruptedException {
            Thread.sleep(1);
        }
    }

    static final class OutdatedInterceptors {
        private OutdatedInterceptors() {}

        @Intercepts(value = "java.lang.Thread", in = SLEEPER)
        public static void sleep(Duration time) {}
    }
}
