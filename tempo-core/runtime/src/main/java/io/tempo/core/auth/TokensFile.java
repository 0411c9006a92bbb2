package io.tempo.core.auth;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.schema.ConfigException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/** The tokens of the last valid version of a file. Thread-safe. */
final class TokensFile {

    private static final Logger log = LoggerFactory.getLogger(TokensFile.class);

    private final String path;
    private final boolean multitenancy;
    private volatile TokenList tokens;

    /** The content that {@link #tokens} were parsed from. Guarded by this. */
    private String text;

    /** Why the last reload failed; null if it succeeded. */
    private volatile String problem;

    /**
     * Reads the file.
     *
     * @throws ConfigException if it cannot be read or has a mistake
     */
    TokensFile(String path, boolean multitenancy) {
        this.path = path;
        this.multitenancy = multitenancy;
        load();
    }

    Optional<TokenList.Token> find(String sha256) {
        return Optional.ofNullable(tokens.byHash().get(sha256));
    }

    boolean lastReloadSuccessful() {
        return problem == null;
    }

    /** Reads the file again. If that fails, the tokens stay, and the reason is logged once. */
    synchronized void reload() {
        try {
            if (load() || problem != null) {
                log.info("reloaded {} tokens from {}", tokens.byHash().size(), path);
            }
            problem = null;
        } catch (ConfigException e) {
            if (!e.getMessage().equals(problem)) {
                log.error(
                        "cannot reload auth.tokens_file, the previous tokens stay valid: {}",
                        e.getMessage());
            }
            problem = e.getMessage();
        }
    }

    /** Returns whether the content has changed. */
    private synchronized boolean load() {
        String current = ConfigLoader.readFile(path);
        if (current.equals(text)) {
            return false;
        }
        tokens = TokenList.parse(path, current, multitenancy);
        text = current;
        return true;
    }
}
