package io.tempo.core.index.file;

/** An immutable value that can be kept in an {@link IndexCache}. */
public interface Cacheable {
    /** Heap bytes that it takes, about. */
    long memoryBytes();
}
