import { takeLoginCode } from './cluster/session.js';
import { connect } from './cluster/stream.js';

// A new link from `gossip ui` may be pasted into a tab that is already open.
addEventListener('hashchange', () => takeLoginCode() && connect());

// The node prepares the first frame while the views load.
takeLoginCode();
connect();
import('./shell/app.js');
