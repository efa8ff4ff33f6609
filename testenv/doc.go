// Package testenv starts real Kafka, Pulsar and RocketMQ brokers for tests, injects faults into
// them, and reports whether a client recovers within a budget. If it does not, the verdict reports
// whether the client or the broker is at fault.
//
// The package example is a case in full.
//
// # The life of a scenario
//
// A scenario is a Go test that declares a [Case] and then goes through these steps:
//
//	healthy -> fault -> proof -> observe -> heal -> recover -> steady
//
//	env := testenv.New(t, selfHeal)
//	pulsar := env.StartPulsar(testenv.PulsarSpec{})
//	// ... connect a client to pulsar.ServiceURL() and make a producer; then:
//	env.Witness("a fresh producer sends", freshProducerSends)
//	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
//	quota := env.Inject(fillBacklog)
//	env.Holds("sends fail while the quota is exceeded", 5*time.Second, rejected(producer))
//	quota.Heal()
//	env.Recovers("the same producer sends again", 30*time.Second, sends(producer))
//
// The [Env] owns what the scenario starts. When the test ends, also after a failure or a panic,
// it heals the faults, waits for goroutines started with [Env.Go], closes the clients registered
// with [Env.CloseAtEnd], reaches the verdict, writes the evidence and stops the brokers. Each of
// these steps is bounded, so a client whose Close never returns keeps no broker alive.
//
// Every scenario has a dedicated broker, or, if its [Case] shares, one that an earlier test has
// left, or that others use at the same time ([Case.Concurrent]). Clients connect through a proxy
// on 127.0.0.1, whose address the broker advertises and which stays the same while the broker is
// restarted, killed or cut off. Calls of the admin interface bypass the proxy.
//
// The version of the client is the one that the test was built with; [Client.Version] reads it
// from the binary.
//
// # Waits
//
// A [Probe] tries something once and returns an error or nil. These run probes:
//
//   - [Env.Within] retries until one succeeds, within a budget ("eventually").
//   - [Env.Holds] runs them for the whole duration; the first failure ends it ("consistently").
//   - [Env.Recovers] is like Within, but its clock starts at the latest heal, or at the injection
//     of a fault that needs no healing. The report has the recovery time and its budget. Call it
//     after Heal, not before.
//   - [Env.Check] runs one once.
//
// The first probe runs immediately, the next 20 ms after the end of the one before. A wait ends early
// if a probe returns an error wrapped in [Permanent], if it panics, or if a broker process exits
// unexpectedly. A probe runs on a separate goroutine, so it must return errors and must not
// call t.FailNow or testify's require. A probe that does not return within a second after the end
// of the budget is reported as "did not return" and left behind.
//
// A success after the end of the budget is a failure, and the message says how late it was. No
// test is ever retried to make it pass.
//
// # Faults
//
// A [Fault] describes a failure to inject: how to apply it (Apply), how to prove that it took
// effect (Bites), and how to undo it (Heal). [Env.Inject] returns once the proof has succeeded. A
// fault without a proof is rejected, and a fault that did not take effect ends the test with the
// verdict environment, because such a run proves nothing. The same goes for a test that injects no
// fault, and for one that waits for nothing after its latest fault.
//
// Faults of the processes of any broker:
//
//   - [Broker.Kill]: SIGKILL; healed by starting them again with their data.
//   - [Broker.Stop]: SIGTERM; healed in the same way.
//   - [Broker.Restart]: stopped (SIGTERM), started, and ready again when Inject returns.
//   - [Broker.RestartWith]: the same with another version or configuration on the same data. It is
//     rejected if the data is incompatible.
//   - [Broker.Pause]: frozen, with connections that stay open; healed by resuming.
//
// Faults of the network between clients and broker. Each is proven through the proxy by a
// client's handshake or by a measurement:
//
//   - [Broker.Cut]: every connection is reset, and each new one as soon as it is accepted.
//   - [Broker.CutToBroker], [Broker.CutToClients]: what one side sends is dropped; connections
//     stay open.
//   - [Broker.RefuseConnections]: new connections are reset, open ones keep working.
//   - [Broker.ResetConnections]: open connections are reset once; new ones pass.
//   - [Broker.CloseConnections]: the same, gracefully, as a load balancer does.
//   - [Broker.SilenceConnections]: nothing arrives on open connections any more; new ones pass.
//   - [Broker.Latency]: each direction takes that much longer.
//   - [Broker.Throttle]: each direction of a connection passes so many bytes a second.
//
// [Broker.FillDisk] fills the disk that the broker stores its data on. It needs containers and a
// DataLimit in the spec.
//
// Faults of one kind of broker:
//
//   - [Kafka.Node] is one broker of a cluster, for all of the faults above. [Kafka.Hold],
//     [Kafka.Delay], [Kafka.Drop] and [Kafka.Lose] pick requests ([KafkaRequests]) or responses
//     ([KafkaResponses]) by API key.
//   - [Pulsar.Unload] closes a topic, as load balancing does. [Pulsar.Hold], [Pulsar.Delay],
//     [Pulsar.Drop] and [Pulsar.Lose] pick commands by type and sender ([PulsarFromClients],
//     [PulsarFromBroker]).
//   - [RocketMQ.Proxy] and [RocketMQ.BrokerNode] are parts of a RocketMQ, for all of the faults
//     above, and [RocketMQ.Node] is one broker of several. A [Relay] in front of the proxy loses,
//     delays or replaces single gRPC responses.
//   - Where clients need TLS or authentication, methods such as [Kafka.ChangePassword],
//     [Pulsar.ReplaceAuthority] and [RocketMQ.ChangeSecret] change what they need.
//
// [Fault.Then] starts the client's call that a fault is to hit: after Apply, before the proof.
// [Fault.Lasting] is for a fault that stays until the end of the test. A fault made by an admin
// call or by clients themselves is written in the scenario package, as pulsarquota's full backlog
// is.
//
// # The witness
//
// A wait that fails does not say who is to blame. Once the faults are healed, the probe registered
// with [Env.Witness] is asked: can a fresh client do the same thing on the same broker? If it can,
// the client under test is at fault. If not, the broker is blamed only if the witness is
// [Independent], since a bug of the library would hit a fresh client too. While a fault is active
// nobody is asked, and the blame is unknown, unless the witness is one for that time
// ([Env.WitnessUnderFault]). [Env.WitnessAfterClose] is for clients that leave something behind on
// the broker until they are closed.
//
// # Verdicts
//
//   - recovered: the claim held. The report has the recovery time and its budget; of several
//     recoveries, those of the one nearest to its budget.
//   - not recovered: the claim did not hold; at fault is the client, the broker, or unknown.
//   - environment: nothing was proven, and neither client nor broker is blamed: no container
//     engine and no Java, a download that failed, a broker that did not start or exited
//     unexpectedly, a fault that did not take effect, could not be proven or could not be healed,
//     a wait that failed before any fault, a test that go test's -timeout is about to end (it is
//     given up 20 s before, or when a tenth of its time is left, so that its evidence can be written).
//   - not run: the test skipped itself, or said why not with [Env.NotRun]. BROKERFAULT_REQUIRE=1
//     makes the latter a failure. [Env.Unsupported] is for missing features, and never
//     fails.
//
// A verdict of not recovered or environment fails the test. The message names the symptom, then the
// fault, the expected and observed behavior, who is responsible and how to replay it. The attributes
// (testing.TB.Attr), which go test -json prints, have the case, issue, client, broker, their
// versions, runtime, verdict, at_fault, reason, recovery_ms, budget_ms and the counts given to
// [Env.RecordCount] and [Env.CountLogLines]. For programs, reason_kind says what kind of reason it
// is, and failed_wait which claim did not hold. A value of more than 4,000 bytes continues in
// attributes whose keys begin with "more.", each part between quotes.
//
// # Known-bad combinations
//
// A [Case] lists the versions for which its claim was seen to fail and to hold. A known-bad
// combination makes the test red, with the listed evidence in its message. If the claim holds
// although the combination is listed, the test is red as well: either the entry or the check is
// wrong. With Open set, for what no upgrade fixes yet, a claim that fails as listed is skipped with
// the verdict not recovered, so that an unfixed bug does not keep a suite red.
//
// An entry identifies its failure by a check ID ([Env.Named]) and a [Symptom], and may cover a range
// of client versions. The scenario then runs its remaining checks. Another symptom, or a later
// failure that is not a consequence of the listed one, makes the test red.
//
// # Evidence
//
// With go test -artifacts each scenario leaves a folder. BROKERFAULT_KEEP=1 leaves one for failed
// tests without that flag, in a new folder of the system's temporary directory. The test's log
// names the folder, and after a failure the command that runs the case again with the same
// versions.
//
//   - summary.txt, to be read first: case, verdict, reason, versions, that command, what each of
//     the other files has, and what could not be collected and why.
//   - timeline.txt: what happened and when, on one clock; timeline.json is the same for programs.
//   - history.jsonl, for a conformance claim: each send, delivery, commit, fault and check.
//   - NAME.log: each log asked for with [Env.Log].
//   - broker-NODE.log, whole; broker-NODE-since-fault.log from the first fault on;
//     broker-NODE-errors.txt: its errors since then, each kind once with its number.
//   - config-NODE.txt: the JVM's flags and the rendered files.
//   - goroutines.txt and threads-NODE.txt, after a failure: those of the test and of the broker at
//     that moment, before the clean-up ends them. A warning leaves the goroutines.
//
// # What is left behind
//
// No process. The test binary starts itself a second time as a supervisor, which starts the
// brokers and watches a pipe to the test. If the test is killed, kill -9 included, the supervisor
// kills the brokers and removes the session's containers, networks and directory. If both are
// killed together, the next run removes what is left of every session whose lock nobody holds, and
// nothing else; where the session's container engine cannot be reached, its name stays noted for
// the run after that. On Linux the kernel ends broker processes with a supervisor that was killed.
// What stays on purpose are the jars in BROKERFAULT_CACHE, Maven's local repository, and images
// labeled io.brokerfault=image.
//
// # Settings
//
// An invalid value, or an unknown name with this prefix, fails the test. An unset or empty setting
// has its default; the defaults are in parentheses:
//
//	BROKERFAULT_BACKEND (auto)
//		auto, container or process: where brokers run; auto uses containers if an engine responds immediately, else processes if Java 17 and Maven are installed
//	BROKERFAULT_PULSAR (3.0.2)
//		a version, or an image with its tag: the Pulsar release or image for tests that specify none
//	BROKERFAULT_KAFKA (3.9.2)
//		a version, or an image with its tag: the Kafka release or image for tests that specify none
//	BROKERFAULT_ROCKETMQ (5.5.1)
//		a version, or an image with its tag: the same for RocketMQ. Name server, proxy and broker have this version, but 5.5.1 runs with name server and proxy 5.5.0; 5.4.0-broker-5.5.1 sets the broker's version separately
//	BROKERFAULT_UPGRADE_FROM (none)
//		BROKER=VERSION, several separated by commas: where the claim rolling-upgrade starts; it then rolls to the version of that broker's setting
//	BROKERFAULT_PROFILE (fast)
//		fast or full: full runs with the timings of the original experiments
//	BROKERFAULT_SCALE (1)
//		a number from 1 to 100: multiplies the budgets of waits, faults and starts, for slow machines
//	BROKERFAULT_REQUIRE (0)
//		0 or 1: 1 fails what did not run (for CI)
//	BROKERFAULT_KEEP (0)
//		0 or 1: 1 keeps a failed test's evidence also without -artifacts
//	BROKERFAULT_CACHE (brokerfault in the user's cache directory)
//		an absolute path: where jars are kept
//	BROKERFAULT_BASE_IMAGE (eclipse-temurin:17-jre)
//		an image reference: the image with a Java runtime that broker images are built on
//	BROKERFAULT_LIST (0)
//		0 or 1: 1 prints each case instead of running it
//	BROKERFAULT_TRIALS (those that the test names, else all)
//		names of trials, or patterns with *, separated by commas: the trials that a sweep runs, or the schedules that Explore replays
//	BROKERFAULT_SWEEP_BUDGET (0)
//		a duration of up to 24h, such as 10m: how long a sweep keeps starting random sequences of faults, after the single faults
//	BROKERFAULT_SWEEP_SEED (0)
//		a non-negative integer: the seed of those sequences
//	BROKERFAULT_EXPLORE_BUDGET (10s, unless the test names schedules)
//		a duration of up to 24h, such as 10m: how long Explore keeps starting episodes
//	BROKERFAULT_EXPLORE_SEED (0)
//		a non-negative integer: the seed of those episodes
//	BROKERFAULT_EXPLORE_AVOID (none)
//		schedules, separated by commas: schedules that have crashed the process; Explore skips the episodes that have all that those of their kind have in common
//
// BROKERFAULT_SCALE multiplies the budgets of waits, of faults and of a broker's start, not the
// limits of the clean-up and of a download, not the time that something has to hold, and not
// the budget of a wait that is listed to fail.
package testenv
