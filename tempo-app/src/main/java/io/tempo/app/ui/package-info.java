/** Serves the web UI, whose files the module {@code tempo-ui} builds. */
package io.tempo.app.ui;
