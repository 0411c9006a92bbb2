/**
 * Serves series to Prometheus scrapes, in the format that the scraper prefers. An alternative to
 * remote write.
 */
package io.tempo.metricsgen.scrape;
