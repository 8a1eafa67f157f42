// What @kubernetes/client-node does with the API at the first argument, whose pod web listens on the port that is the second.
// Ends with 0 when all of it held.
const assert = require('node:assert/strict');
const { PassThrough } = require('node:stream');
const { once } = require('node:events');
const net = require('node:net');
const k8s = require('@kubernetes/client-node');

const [server, port] = process.argv.slice(-2);
const config = new k8s.KubeConfig();
config.loadFromClusterAndUser({ name: 'here', server: server.replace(/\/$/, ''), skipTLSVerify: true }, { name: 'nobody' });
const core = config.makeApiClient(k8s.CoreV1Api);
const namespace = 'default';

const textOf = async (stream) => {
  let text = '';
  for await (const part of stream) text += part;
  return text;
};

async function informs() {
  const informer = k8s.makeInformer(config, '/api/v1/namespaces/default/configmaps', () => core.listNamespacedConfigMap({ namespace }));
  const next = (event) => new Promise((resolve) => {
    const hear = (map) => {
      informer.off(event, hear);
      resolve(map.data.a);
    };
    informer.on(event, hear);
  });
  await core.createNamespacedConfigMap({ namespace, body: { metadata: { name: 'informed' }, data: { a: '1' } } });
  const first = next('add');
  await informer.start();
  assert.equal(await first, '1');
  const second = next('update');
  await core.replaceNamespacedConfigMap({ namespace, name: 'informed', body: { metadata: { name: 'informed' }, data: { a: '2' } } });
  assert.equal(await second, '2');
  const last = next('delete');
  await core.deleteNamespacedConfigMap({ namespace, name: 'informed' });
  assert.equal(await last, '2');
  await informer.stop();
}

async function logs() {
  const output = new PassThrough();
  await new k8s.Log(config).log(namespace, 'web', 'main', output, { follow: true });
  assert.equal(await textOf(output), 'one\ntwo\n');
}

async function runs() {
  const [output, errors, input] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const ended = new Promise((resolve) => {
    new k8s.Exec(config).exec(namespace, 'web', 'main', ['shout'], output, errors, input, false, resolve);
  });
  input.write('hello');
  const [heard] = await once(output, 'data');
  assert.equal(heard.toString(), 'HELLO');
  const status = await ended;
  assert.equal(status.status, 'Failure');
  assert.equal(status.details.causes[0].message, '7');
}

async function forwards() {
  const forward = new k8s.PortForward(config);
  const local = net.createServer((socket) => forward.portForward(namespace, 'web', [Number(port)], socket, null, socket));
  local.listen(0, '127.0.0.1');
  await once(local, 'listening');
  const socket = net.connect(local.address().port, '127.0.0.1');
  socket.write('hello');
  const [heard] = await once(socket, 'data');
  assert.equal(heard.toString(), 'hello');
  socket.destroy();
  local.close();
}

informs().then(logs).then(runs).then(forwards).then(() => process.exit(0), (failed) => {
  console.error(failed);
  process.exit(1);
});
