// Runs the commands of refusals.py with node-zookeeper-client.
const readline = require('readline');
const zookeeper = require('node-zookeeper-client');

let zk;
let events = 0;

function aclOf(entries) {
  if (entries === 0) return zookeeper.ACL.CREATOR_ALL_ACL;
  return Array.from({length: entries},
                    (_, i) => new zookeeper.ACL(zookeeper.Permission.ALL - i, zookeeper.Id.ANYONE_ID_UNSAFE));
}

function countEvent(event) {
  if (event.getType() === zookeeper.Event.NODE_CREATED) ++events;
}

function run(command, text, numbers, respond) {
  const done = (error) => respond(error ? error.getCode() : 0);
  const [bytes, flags, aclEntries, count] = numbers;
  switch (command) {
    case 'connect':
      events = 0;
      zk = zookeeper.createClient(text, {sessionTimeout: 40000});
      zk.connect();
      return respond(0);
    case 'close':
      zk.close();
      return respond(0);
    case 'events':
      return respond(events);
    case 'auth':
      zk.addAuthInfo('digest', Buffer.from(text));
      return respond(0);
    case 'exists':
      return zk.exists(text, numbers[0] ? countEvent : undefined,
                       (error, stat) => (error || stat ? done(error) : respond(zookeeper.Exception.NO_NODE)));
    case 'delete':
      return zk.remove(text, -1, done);
    case 'children':
      return zk.getChildren(text, done);
    case 'create':
      return zk.create(text, Buffer.alloc(bytes), aclOf(aclEntries), flags, done);
    default: {
      const transaction = zk.transaction();
      for (let i = 0; i < count; ++i) transaction.create(text + i, Buffer.alloc(bytes), aclOf(aclEntries), flags);
      return transaction.commit(done);
    }
  }
}

readline.createInterface({input: process.stdin}).on('line', (line) => {
  const [command, text, ...numbers] = line.split(' ');
  run(command, text, numbers.map(Number), (code) => console.log(String(code)));
});
