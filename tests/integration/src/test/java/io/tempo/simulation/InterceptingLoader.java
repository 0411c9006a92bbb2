package io.tempo.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Loads its own copy of the project's classes, with the calls redirected as {@link Intercepts}. */
public class InterceptingLoader extends ClassLoader {

    private static final List<Class<?>> INTERCEPTORS =
            List.of(
                    MachineInterceptors.class,
                    ThreadInterceptors.class,
                    IoInterceptors.class,
                    ReplicaInterceptors.class);

    /** These classes call the real methods. */
    private static final List<String> UNCHANGED =
            List.of(
                    "io.tempo.simulation.",
                    "io.tempo.lifecycle.",
                    "io.tempo.cost.",
                    "io.tempo.laws.",
                    "io.tempo.benchmarks.",
                    "io.tempo.core.testing.");

    static {
        registerAsParallelCapable();
    }

    /** By {@link #key}. */
    private final Map<String, List<Redirect>> redirects = new HashMap<>();

    private final ClassFile files =
            ClassFile.of(
                    ClassFile.ClassHierarchyResolverOption.of(
                            ClassHierarchyResolver.ofResourceParsing(getParent()).cached()));

    /** Each redirect with the classes in which it has matched a call. */
    private final Set<Match> matches = ConcurrentHashMap.newKeySet();

    /** Calls in a class that a redirect names, which only differ from it in their parameters. */
    private final Set<String> otherOverloads = ConcurrentHashMap.newKeySet();

    private record Match(Redirect redirect, String caller) {}

    private record Redirect(List<String> callers, DirectMethodHandleDesc target) {

        boolean applies(String caller, List<ClassDesc> parameters, boolean hasReceiver) {
            List<ClassDesc> own = target.invocationType().parameterList();
            return (callers.isEmpty() || callers.contains(caller))
                    && own.size() == parameters.size() + (hasReceiver ? 1 : 0)
                    && own.subList(hasReceiver ? 1 : 0, own.size()).equals(parameters);
        }

        void call(CodeBuilder code) {
            code.invokestatic(target.owner(), target.methodName(), target.invocationType());
        }
    }

    /**
     * Creates a loader.
     *
     * @param more classes with further interceptors, which take precedence over the simulation's
     */
    public InterceptingLoader(Class<?>... more) throws ClassNotFoundException {
        super("simulation", InterceptingLoader.class.getClassLoader());
        for (Class<?> interceptors :
                Stream.concat(Stream.of(more), INTERCEPTORS.stream()).toList()) {
            for (Method method : interceptors.getDeclaredMethods()) {
                if (method.isAnnotationPresent(Intercepts.class)) {
                    add(method, method.getAnnotation(Intercepts.class));
                }
            }
        }
    }

    private void add(Method method, Intercepts intercepts) throws ClassNotFoundException {
        String member = intercepts.member().isEmpty() ? method.getName() : intercepts.member();
        DirectMethodHandleDesc target =
                MethodHandleDesc.ofMethod(
                        DirectMethodHandleDesc.Kind.STATIC,
                        ClassDesc.of(method.getDeclaringClass().getName()),
                        method.getName(),
                        MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                                .describeConstable()
                                .orElseThrow());
        // A rename in the product fails here at once. RedirectsTest also checks the calls.
        for (String caller : intercepts.in()) {
            getParent().loadClass(caller);
        }
        for (String owner : intercepts.value()) {
            Class<?> type = getParent().loadClass(owner);
            if (Stream.<Member[]>of(type.getDeclaredMethods(), type.getMethods(), type.getFields())
                    .flatMap(Stream::of)
                    .noneMatch(found -> found.getName().equals(member))) {
                throw new IllegalStateException(
                        "%s intercepts %s.%s, which does not exist"
                                .formatted(method, owner, member));
            }
            redirects
                    .computeIfAbsent(key(ClassDesc.of(owner), member), _ -> new ArrayList<>())
                    .add(new Redirect(List.of(intercepts.in()), target));
        }
    }

    private static String key(ClassDesc owner, String member) {
        return owner.descriptorString() + member;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.tempo.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try {
            byte[] bytes = classFile(name).orElseThrow(() -> new ClassNotFoundException(name));
            if (UNCHANGED.stream().noneMatch(name::startsWith)) {
                bytes = transform(redirected(name, bytes));
            }
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private Optional<byte[]> classFile(String name) throws IOException {
        try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            return in == null ? Optional.empty() : Optional.of(in.readAllBytes());
        }
    }

    /** Lets a subclass make further changes to a class file of the product. */
    protected byte[] transform(byte[] classFile) {
        return classFile;
    }

    private byte[] redirected(String name, byte[] bytes) {
        String caller = name.replaceFirst("\\$.*", "");
        ClassModel model = files.parse(bytes);
        for (PoolEntry entry : model.constantPool()) {
            if (entry instanceof MemberRefEntry member
                    && redirects.containsKey(
                            key(member.owner().asSymbol(), member.name().stringValue()))) {
                return files.transformClass(
                        model,
                        ClassTransform.transformingMethodBodies(
                                (code, element) -> redirect(caller, code, element)));
            }
        }
        return bytes;
    }

    private void redirect(String caller, CodeBuilder code, CodeElement element) {
        switch (element) {
            case InvokeInstruction call ->
                    find(
                                    caller,
                                    key(call.owner().asSymbol(), call.name().stringValue()),
                                    call.typeSymbol().parameterList(),
                                    call.opcode() != Opcode.INVOKESTATIC)
                            .ifPresentOrElse(found -> found.call(code), () -> code.with(element));
            case FieldInstruction read when read.opcode() == Opcode.GETSTATIC ->
                    find(
                                    caller,
                                    key(read.owner().asSymbol(), read.name().stringValue()),
                                    List.of(),
                                    false)
                            .ifPresentOrElse(found -> found.call(code), () -> code.with(element));
            case InvokeDynamicInstruction lambda ->
                    code.invokedynamic(
                            DynamicCallSiteDesc.of(
                                    lambda.bootstrapMethod(),
                                    lambda.name().stringValue(),
                                    lambda.typeSymbol(),
                                    lambda.bootstrapArgs().stream()
                                            .map(argument -> methodReference(caller, argument))
                                            .toArray(ConstantDesc[]::new)));
            default -> code.with(element);
        }
    }

    private ConstantDesc methodReference(String caller, ConstantDesc argument) {
        if (!(argument instanceof DirectMethodHandleDesc handle)
                || !handle.lookupDescriptor().startsWith("(")) {
            return argument;
        }
        boolean isStatic =
                handle.kind() == DirectMethodHandleDesc.Kind.STATIC
                        || handle.kind() == DirectMethodHandleDesc.Kind.INTERFACE_STATIC;
        return find(
                        caller,
                        key(handle.owner(), handle.methodName()),
                        MethodTypeDesc.ofDescriptor(handle.lookupDescriptor()).parameterList(),
                        !isStatic)
                .map(Redirect::target)
                .orElse(handle);
    }

    private Optional<Redirect> find(
            String caller, String key, List<ClassDesc> parameters, boolean hasReceiver) {
        List<Redirect> candidates = redirects.getOrDefault(key, List.of());
        List<Redirect> found =
                candidates.stream()
                        .filter(redirect -> redirect.applies(caller, parameters, hasReceiver))
                        .toList();
        found.forEach(redirect -> matches.add(new Match(redirect, caller)));
        if (found.isEmpty() && candidates.stream().anyMatch(r -> r.callers.contains(caller))) {
            otherOverloads.add(
                    "%s calls %s%s, which is not redirected"
                            .formatted(
                                    caller,
                                    key,
                                    parameters.stream().map(ClassDesc::displayName).toList()));
        }
        return found.stream().findFirst();
    }

    /**
     * Describes the redirects that match no call, and the calls that evade a redirect.
     *
     * @param classes the binary names of all classes of the product
     */
    SortedSet<String> ineffectiveRedirects(Collection<String> classes) throws IOException {
        for (String name : classes) {
            redirected(name, classFile(name).orElseThrow());
        }
        SortedSet<String> problems = new TreeSet<>(otherOverloads);
        for (Redirect redirect : redirects.values().stream().flatMap(List::stream).toList()) {
            String name =
                    redirect.target.owner().displayName() + "." + redirect.target.methodName();
            if (matches.stream().noneMatch(match -> match.redirect.equals(redirect))) {
                problems.add(name + " matches no call");
            }
            for (String caller : redirect.callers) {
                if (!matches.contains(new Match(redirect, caller))) {
                    problems.add(name + " matches no call in " + caller);
                }
            }
        }
        return problems;
    }
}
