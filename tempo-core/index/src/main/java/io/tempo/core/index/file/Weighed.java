package io.tempo.core.index.file;

/** An immutable value that can be kept in an {@link IndexCache}. */
public interface Weighed {
    /** Heap bytes that it takes, about. */
    long memoryBytes();
}
