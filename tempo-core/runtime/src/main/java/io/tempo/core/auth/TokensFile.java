package io.tempo.core.auth;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.schema.ConfigException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Optional;

/** Holds the tokens from the last valid version of the tokens file. Thread-safe. */
final class TokensFile {

    private static final Logger log = LoggerFactory.getLogger(TokensFile.class);

    /**
     * If a file differs in this many consecutive reads, it is assumed to be regenerated constantly.
     */
    private static final int MAX_UNSETTLED_READS = 5;

    private final String path;
    private final boolean multitenancy;
    private volatile TokenList tokens;

    /** The content that {@link #tokens} were parsed from. Guarded by this. */
    private String text;

    /** The content at the last read. Guarded by this. */
    private String lastRead;

    /** Reads in a row that found a version which removes tokens. Guarded by this. */
    private int unsettledReads;

    /**
     * Reads the file.
     *
     * @throws ConfigException if it cannot be read or has a mistake
     */
    TokensFile(String path, boolean multitenancy) {
        this.path = path;
        this.multitenancy = multitenancy;
        text = ConfigLoader.readFile(path);
        tokens = TokenList.parse(path, text, multitenancy);
    }

    Optional<TokenList.Token> find(String sha256) {
        return Optional.ofNullable(tokens.byHash().get(sha256));
    }

    /**
     * Reads the file again. A version that removes tokens takes effect once two reads in a row have
     * found it, because a file that is being written looks like one with fewer tokens; or at the
     * fifth read, if the file keeps changing.
     *
     * @throws IOException if it cannot be read or has a mistake; the previous tokens stay
     */
    synchronized void reload() throws IOException {
        try {
            String before = lastRead;
            lastRead = ConfigLoader.readFile(path);
            if (lastRead.equals(text)) {
                unsettledReads = 0;
                return;
            }
            TokenList read = TokenList.parse(path, lastRead, multitenancy);
            if (read.byHash().isEmpty()) {
                TokenList.requireExplicitList(path, lastRead);
            }
            if (lastRead.equals(before)
                    || read.byHash().keySet().containsAll(tokens.byHash().keySet())
                    || ++unsettledReads == MAX_UNSETTLED_READS) {
                unsettledReads = 0;
                tokens = read;
                text = lastRead;
                log.info("reloaded {} tokens from {}", tokens.byHash().size(), path);
            }
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
