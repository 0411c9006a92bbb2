/** {@code tempo redact}: submits redactions and shows their progress. */
package io.tempo.app.redact;
