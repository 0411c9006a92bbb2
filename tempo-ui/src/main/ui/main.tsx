import { render } from 'preact';

import './style/main.css';
import { isOutage } from './api/client';
import { askSettledAhead } from './api/settled';
import { followClock, resumeClock } from './state/clock';
import { watchConnection } from './state/connection';
import { applyTheme } from './state/settings';
import { followLinks } from './state/url';
import { retry } from './state/work';
import { takeDroppedFiles } from './trace/file';
import { askAhead } from './trace/request';
import { Page } from './views/page/Page';

askAhead();
askSettledAhead();
applyTheme();
followLinks();
followClock();
watchConnection(() => {
  resumeClock();
  retry(isOutage);
});
takeDroppedFiles();
render(<Page />, document.getElementById('app')!);
