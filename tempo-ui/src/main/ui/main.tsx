import { render } from 'preact';

import './style/main.css';
import { askSettledAhead } from './api/settled';
import { followClock } from './state/clock';
import { applyTheme } from './state/settings';
import { followLinks } from './state/url';
import { takeDroppedFiles } from './trace/file';
import { askAhead } from './trace/request';
import { Page } from './views/page/Page';

askAhead();
askSettledAhead();
applyTheme();
followLinks();
followClock();
takeDroppedFiles();
render(<Page />, document.getElementById('app')!);
