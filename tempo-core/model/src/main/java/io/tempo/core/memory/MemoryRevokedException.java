package io.tempo.core.memory;

/** A job that waited for more memory must release what it has, and may then start again. */
public final class MemoryRevokedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    MemoryRevokedException() {
        super("the job was stopped to free memory for another job");
    }
}
