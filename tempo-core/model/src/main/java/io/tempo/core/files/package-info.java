/**
 * File helpers: readable error messages, and deletion of folder trees. Depends on no other package
 * of the project.
 */
package io.tempo.core.files;
