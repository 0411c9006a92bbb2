package planted;

import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs one test method with JUnit or jqwik, on the class path of its module.
 *
 * <p>The arguments are {@code package.Class#method}, whether the test must be part of {@code
 * ./build verify}, and a file for the outcome. That is {@code PASSED}, or {@code FAILED} or {@code
 * INVALID} followed by a space and the reason. An exit status could not tell a failed test from a
 * JVM that has crashed.
 */
final class OneTest {

    private OneTest() {}

    public static void main(String[] arguments) throws IOException {
        String[] name = arguments[0].split("#", -1);
        String outcome = run(name[0], name[1], Boolean.parseBoolean(arguments[1]));
        Files.writeString(Path.of(arguments[2]), outcome);
        // The threads of a failed test could keep the JVM alive.
        System.exit(0);
    }

    private static String run(String className, String methodName, boolean inVerify) {
        Class<?> type = ReflectionSupport.tryToLoadClass(className).toOptional().orElse(null);
        if (type == null) {
            return "INVALID the class %s is not compiled".formatted(className);
        }
        List<Method> methods =
                ReflectionSupport.findMethods(
                        type, method -> method.getName().equals(methodName), TOP_DOWN);
        Launcher launcher = LauncherFactory.create();
        TestPlan plan =
                launcher.discover(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(
                                        methods.stream()
                                                .map(method -> selectMethod(type, method))
                                                .toList())
                                .build());
        if (!plan.containsTests()) {
            return "INVALID %s has no test %s".formatted(className, methodName);
        }
        if (inVerify && plan.countTestIdentifiers(OneTest::isInFullSuite) > 0) {
            return "INVALID the test must be part of ./build verify, but has @FullSuite";
        }
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        launcher.execute(plan, listener);
        return outcome(listener.getSummary());
    }

    private static boolean isInFullSuite(TestIdentifier test) {
        return test.getTags().contains(TestTag.create("full"));
    }

    private static String outcome(TestExecutionSummary summary) {
        summary.getFailures().forEach(failure -> failure.getException().printStackTrace());
        for (TestExecutionSummary.Failure failure : summary.getFailures()) {
            for (Throwable e = failure.getException(); e != null; e = e.getCause()) {
                // Any test would notice that a patch has changed a signature that others use.
                if (e instanceof IncompatibleClassChangeError) {
                    return "INVALID the classes do not fit together: " + e;
                }
            }
        }
        if (!summary.getFailures().isEmpty()) {
            return "FAILED " + summary.getFailures().getFirst().getException();
        }
        // A parameterized test may have single cases that are disabled.
        return summary.getTestsSucceededCount() > 0 ? "PASSED" : "INVALID the test was skipped";
    }
}
