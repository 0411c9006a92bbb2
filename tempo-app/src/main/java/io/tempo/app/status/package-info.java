/** What operators see of a process: status pages, health, hooks for downscaling, and metrics. */
package io.tempo.app.status;
