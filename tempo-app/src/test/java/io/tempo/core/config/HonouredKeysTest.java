package io.tempo.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;

import io.tempo.app.MainClasses;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;

import org.junit.jupiter.api.Test;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A key is marked {@code +} in {@code schema.conf} if, and only if, code outside {@code
 * core.config} reads it, directly or through a method of a configuration record.
 */
class HonouredKeysTest {

    private static final String RECORDS = Config.class.getPackageName();

    /** Keys whose only effect is on how other keys are loaded. */
    private static final Set<String> READ_BY_THE_LOADER =
            Set.of("auth_enabled", "overrides.enable_legacy_overrides");

    /** Methods of records, as {@code class#name}. */
    private final Set<String> called = new HashSet<>();

    private final Set<String> honoured = new TreeSet<>();
    private final Set<String> read = new TreeSet<>(READ_BY_THE_LOADER);
    private final Set<String> unusedComponents = new TreeSet<>();

    @Test
    void honouredKeysAreRead() {
        collectCalls();
        collectHonoured(Schema.ROOT, "", SchemaNode.Mark.HONOURED);
        collectRead(Config.class, Schema.ROOT, "");
        assertThat(Sets.difference(honoured, read)).as("marked +, but not read").isEmpty();
        assertThat(Sets.difference(read, honoured)).as("read, but not marked +").isEmpty();
        assertThat(unusedComponents).as("record components that nothing reads").isEmpty();
    }

    private void collectCalls() {
        List<JavaAccess<?>> withinRecords = new ArrayList<>();
        for (JavaClass caller : MainClasses.ALL) {
            List<JavaAccess<?>> calls = new ArrayList<>(caller.getMethodCallsFromSelf());
            calls.addAll(caller.getMethodReferencesFromSelf());
            if (!caller.getPackageName().startsWith(RECORDS)) {
                calls.forEach(call -> called.add(target(call)));
            } else if (caller.getPackageName().equals(RECORDS)) {
                withinRecords.addAll(calls);
            }
        }
        int before;
        do {
            before = called.size();
            for (JavaAccess<?> call : withinRecords) {
                Class<?> owner = call.getOriginOwner().reflect();
                if (isCalled(owner, call.getOrigin().getName())) {
                    called.add(target(call));
                }
            }
        } while (called.size() > before);
    }

    private static String target(JavaAccess<?> call) {
        return call.getTargetOwner().getName() + "#" + call.getTarget().getName();
    }

    private boolean isCalled(Class<?> type, String method) {
        return Stream.concat(Stream.of(type), Stream.of(type.getInterfaces()))
                .anyMatch(owner -> called.contains(owner.getName() + "#" + method));
    }

    private void collectHonoured(SchemaNode.Block block, String prefix, SchemaNode.Mark outer) {
        for (SchemaNode child : block.children().values()) {
            SchemaNode.Mark mark = child.mark().within(outer);
            if (child instanceof SchemaNode.Block inner) {
                collectHonoured(inner, prefix + child.name() + ".", mark);
            } else if (mark == SchemaNode.Mark.HONOURED) {
                honoured.add(prefix + child.name());
            }
        }
    }

    /** Several blocks may share a record, so a key counts only if all blocks above it are read. */
    private void collectRead(Class<?> type, SchemaNode.Block block, String prefix) {
        for (RecordComponent component : type.getRecordComponents()) {
            if (!isCalled(type, component.getName())) {
                if (!READ_BY_THE_LOADER.contains(prefix + ConfigBinder.key(component))) {
                    unusedComponents.add(type.getName() + "#" + component.getName());
                }
            } else if (component.getDeclaringRecord() == ReceiversConfig.class && component.getName().equals("named")) {
                continue;
            } else if (component.isAnnotationPresent(Inline.class)) {
                collectRead(component.getType(), block, prefix);
            } else {
                String key = ConfigBinder.key(component);
                if (block.children().get(key) instanceof SchemaNode.Block inner) {
                    collectRead(recordOf(component.getGenericType()), inner, prefix + key + ".");
                } else {
                    read.add(prefix + key);
                }
            }
        }
    }

    private static Class<?> recordOf(Type type) {
        return type instanceof ParameterizedType generic
                ? (Class<?>) generic.getActualTypeArguments()[0]
                : (Class<?>) type;
    }
}
