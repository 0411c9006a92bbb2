/** Encodes responses and errors, as JSON or protobuf. */
package io.tempo.querier.api.response;
