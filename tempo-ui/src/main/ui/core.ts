// The code of the first paint. The build injects this file into every module, so no source imports it. Otherwise esbuild
// makes a chunk for each combination of lazy modules that share some of this code, and the first paint needs dozens of
// files.

import './trace/file';
import './trace/request';
import './views/page/Page';
