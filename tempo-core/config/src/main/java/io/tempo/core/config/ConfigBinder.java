package io.tempo.core.config;

import com.google.common.base.CaseFormat;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Binds a configuration {@link Section} to its record by reflection. The component {@code
 * maxTraceIdle} gets the key {@code max_trace_idle}, unless it has a {@link Key} or is {@link
 * Inline}. Thread-safe.
 */
final class ConfigBinder {

    /** Caches each record's layout, since the limits of each tenant are bound at every reload. */
    private static final ClassValue<Layout> LAYOUTS =
            new ClassValue<>() {
                @Override
                protected Layout computeValue(Class<?> type) {
                    RecordComponent[] all = type.getRecordComponents();
                    try {
                        return new Layout(
                                type.getDeclaredConstructor(
                                        Arrays.stream(all)
                                                .map(RecordComponent::getType)
                                                .toArray(Class<?>[]::new)),
                                Arrays.stream(all)
                                        .map(one ->
                                                new Component(
                                                        key(one),
                                                        one.getGenericType(),
                                                        one.isAnnotationPresent(Inline.class)))
                                        .toList());
                    } catch (NoSuchMethodException e) {
                        throw new AssertionError("every record has a canonical constructor", e);
                    }
                }
            };

    private record Layout(Constructor<?> constructor, List<Component> components) {}

    private record Component(String key, Type type, boolean isInline) {}

    private ConfigBinder() {}

    /**
     * Binds values that the schema has validated.
     *
     * @throws IllegalStateException if the record and the schema disagree, which is a bug
     */
    static <R> R bind(Class<R> type, Section section) {
        Layout layout = LAYOUTS.get(type);
        Object[] values =
                layout.components.stream()
                        .map(one ->
                                convert(one.type, one.isInline ? section : section.get(one.key)))
                        .toArray();
        try {
            return type.cast(layout.constructor.newInstance(values));
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw new IllegalStateException(type.getName() + " does not fit its schema", e);
        }
    }

    static String key(RecordComponent component) {
        Key key = component.getAnnotation(Key.class);
        return key != null
                ? key.value()
                : CaseFormat.LOWER_CAMEL.to(CaseFormat.LOWER_UNDERSCORE, component.getName());
    }

    private static Object convert(Type type, Object value) {
        if (type instanceof ParameterizedType generic) {
            return convertGeneric(generic, value);
        }
        Class<?> raw = (Class<?>) type;
        return switch (value) {
            case null -> null;
            // A larger count means "as many as there can be".
            case Long number when raw == int.class ->
                    Math.clamp(number, Integer.MIN_VALUE, Integer.MAX_VALUE);
            case String text when raw == Path.class -> Path.of(text);
            case String text when raw == Secret.class -> new Secret(text);
            case String text when raw.isEnum() -> constant(raw, text);
            case Section section when raw == ReceiversConfig.class -> ReceiversConfig.of(section);
            case Section section -> bind(raw, section);
            case Object _ when raw == ExtraHeaders.class -> ExtraHeaders.of(value);
            default -> raw.isPrimitive() ? value : raw.cast(value);
        };
    }

    private static Object convertGeneric(ParameterizedType type, Object value) {
        Type[] arguments = type.getActualTypeArguments();
        if (type.getRawType() == Optional.class) {
            return Optional.ofNullable(value).map(present -> convert(arguments[0], present));
        }
        if (value instanceof List<?> items) {
            return items.stream().map(item -> convert(arguments[0], item)).toList();
        }
        Map<Object, Object> entries = new LinkedHashMap<>();
        ((Map<?, ?>) value).forEach((key, item) -> entries.put(key, convert(arguments[1], item)));
        return Collections.unmodifiableMap(entries);
    }

    private static Object constant(Class<?> type, String text) {
        String name = text.toUpperCase(Locale.ROOT).replace('-', '_');
        return Arrays.stream(type.getEnumConstants())
                .filter(constant -> ((Enum<?>) constant).name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(type.getName() + " lacks " + name));
    }
}
