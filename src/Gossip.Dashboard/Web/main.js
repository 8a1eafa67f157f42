import { signIn } from './cluster/session.js';
import { connect } from './cluster/stream.js';

// A new link from `gossip ui` may be pasted into a tab that is already open.
addEventListener('hashchange', async () => await signIn() && connect());

// The node prepares the first frame while the views load.
signIn().then(connect);
import('./shell/app.js');
