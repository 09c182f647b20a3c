-- A store as the first schema left it: made by a daemon of that version, written out by sqlite3's .dump.
PRAGMA application_id = 1095912782;
PRAGMA user_version = 1;
BEGIN TRANSACTION;
CREATE TABLE history (
        seq INTEGER PRIMARY KEY AUTOINCREMENT, pool TEXT NOT NULL, body TEXT NOT NULL
    );
INSERT INTO "history" VALUES(1,'','{"at":5.0,"pool":"","what":"paused","sentence":"every pool is paused","intent":"","by":"ann"}');
INSERT INTO "history" VALUES(2,'linux','{"at":6.0,"pool":"linux","what":"adopted","sentence":"open in eu-west when first seen","intent":"","by":""}');
INSERT INTO "history" VALUES(3,'linux, mac','{"at":20.0,"pool":"linux, mac","what":"switch","sentence":"switch i1 done","intent":"i1","by":""}');
CREATE TABLE intent (
        id TEXT PRIMARY KEY, created_at REAL NOT NULL, running INTEGER NOT NULL, body TEXT NOT NULL
    ) WITHOUT ROWID;
INSERT INTO "intent" VALUES('i1',10.0,0,'{"id":"i1","kind":"failover","pools":["linux","mac"],"epochs":{"linux":1,"mac":1},"source":["eu-west"],"target":["us-east"],"automatic":true,"by":"arc-monitor","reason":"a black hole","code":"RunnersPending","order":"make-before-break","steps":[{"name":"open arc-us","action":"open","gate":{"strategy":"runner-group-access","connection":"acme","organization":"acme","group":"arc-eu"},"members":["linux@us-east"]}],"access":{"visibility":"selected","repositories":[{"id":1,"full_name":"acme/web"}]},"before":[{"gate":{"strategy":"runner-group-access","connection":"acme","organization":"acme","group":"arc-eu"},"group_id":7,"visibility":"selected","allows_public_repositories":true,"restricted_to_workflows":false,"selected_workflows":[],"repositories":[{"id":1,"full_name":"acme/web"}],"at":5.0}],"created_at":10.0,"phase":"stable","records":[],"outcome":"done","finished_at":20.0,"undoes":"","note":""}');
INSERT INTO "intent" VALUES('i2',10.0,1,'{"id":"i2","kind":"failover","pools":["linux"],"epochs":{"linux":2},"source":["eu-west"],"target":["us-east"],"automatic":true,"by":"arc-monitor","reason":"a black hole","code":"RunnersPending","order":"make-before-break","steps":[{"name":"open arc-us","action":"open","gate":{"strategy":"runner-group-access","connection":"acme","organization":"acme","group":"arc-eu"},"members":["linux@us-east"]}],"access":{"visibility":"selected","repositories":[{"id":1,"full_name":"acme/web"}]},"before":[{"gate":{"strategy":"runner-group-access","connection":"acme","organization":"acme","group":"arc-eu"},"group_id":7,"visibility":"selected","allows_public_repositories":true,"restricted_to_workflows":false,"selected_workflows":[],"repositories":[{"id":1,"full_name":"acme/web"}],"at":5.0}],"created_at":10.0,"phase":"opening","records":[],"outcome":null,"finished_at":null,"undoes":"","note":""}');
CREATE TABLE pause (pool TEXT PRIMARY KEY, body TEXT NOT NULL) WITHOUT ROWID;
INSERT INTO "pause" VALUES('linux','{"pool":"linux","owner":"ann","reason":"freeze","since":1.0,"until":9.0}');
CREATE TABLE pool (name TEXT PRIMARY KEY, epoch INTEGER NOT NULL, body TEXT NOT NULL) WITHOUT ROWID;
INSERT INTO "pool" VALUES('linux',2,'{"pool":"linux","epoch":2,"open":["eu-west"],"fences":[],"phase":"stable","intent":"i2","reverts":0}');
INSERT INTO "pool" VALUES('mac',1,'{"pool":"mac","epoch":1,"open":["us-east"],"fences":[],"phase":"stable","intent":"","reverts":0}');
CREATE TABLE proposal (id TEXT PRIMARY KEY, body TEXT NOT NULL) WITHOUT ROWID;
INSERT INTO "proposal" VALUES('p1','{"id":"p1","pool":"linux","source":["eu-west"],"target":["us-east"],"code":"RunnersPending","sentence":"move","created_at":1.0,"expires_at":2.0,"denied_by":""}');
CREATE TABLE published (
        one INTEGER PRIMARY KEY CHECK (one = 1), at REAL NOT NULL, document BLOB NOT NULL
    );
INSERT INTO "published" VALUES(1,1.0,X'7B226174223A20317D');
CREATE TABLE request (
        seq INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT NOT NULL UNIQUE, open INTEGER NOT NULL,
        answered_at REAL, body TEXT NOT NULL
    );
INSERT INTO "request" VALUES(1,'r1',1,NULL,'{"id":"r1","verb":"switchover","by":"ann","at":1.0,"target":"linux","arguments":{"to":"us-east"},"dry_run":false,"state":"new","answer":"","code":"","intent":""}');
CREATE INDEX intent_running ON intent (created_at) WHERE running;
CREATE INDEX intent_created ON intent (created_at);
CREATE INDEX history_pool ON history (pool, seq);
CREATE INDEX request_open ON request (seq) WHERE open;
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('history',3);
INSERT INTO "sqlite_sequence" VALUES('request',1);
COMMIT;
