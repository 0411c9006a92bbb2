package io.tempo.app.terminal;

/** The exit codes of all commands, as {@code docs/cli.md} lists them. */
public final class ExitCodes {

    /** The command succeeded, even if its result is limited or estimated. */
    public static final int SUCCESS = 0;

    public static final int FAILURE = 1;

    /** The command line is invalid. */
    public static final int USAGE = 2;

    /** Data could not be read, a redaction warned, or the cluster is degraded. */
    public static final int PARTIAL = 3;

    /** The cluster's status is unknown, or {@code --fail-on} has too little data to decide. */
    public static final int UNKNOWN = 4;

    /** A comparison with {@code --fail-on} has found a regression. */
    public static final int REGRESSION = 5;

    private ExitCodes() {}
}
