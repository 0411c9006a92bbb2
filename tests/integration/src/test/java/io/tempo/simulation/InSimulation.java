package io.tempo.simulation;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.ReflectionSupport;

import java.lang.reflect.Method;

/**
 * Runs the tests of a class in an {@link InterceptingLoader} of its own, so that other tests of the
 * JVM keep the real clock. Their parameters must be types of the JDK, and they get no lifecycle
 * callbacks such as {@code @BeforeEach}.
 */
public final class InSimulation implements InvocationInterceptor {

    private InterceptingLoader loader;

    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation,
            ReflectiveInvocationContext<Method> test,
            ExtensionContext context)
            throws ReflectiveOperationException {
        invocation.skip();
        run(test);
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation,
            ReflectiveInvocationContext<Method> test,
            ExtensionContext context)
            throws ReflectiveOperationException {
        interceptTestMethod(invocation, test, context);
    }

    private synchronized void run(ReflectiveInvocationContext<Method> test)
            throws ReflectiveOperationException {
        if (loader == null) {
            loader = new InterceptingLoader();
        }
        Class<?> copy = loader.loadClass(test.getTargetClass().getName());
        Method method = test.getExecutable();
        ReflectionSupport.invokeMethod(
                copy.getDeclaredMethod(method.getName(), method.getParameterTypes()),
                ReflectionSupport.newInstance(copy),
                test.getArguments().toArray());
    }
}
