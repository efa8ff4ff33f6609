# Bugs that Kafka's own history reports, and that no case here reproduces. ../findings.go documents the fields.
# Titles, impacts and first versions are model-labelled, from each fix's commit and from the code of earlier releases.
# A release has a fix if its branch had the commit when the release was cut. Early access to the KIP-848 coordinator
# before 4.0.0, and to share groups before 4.1.0, does not count.

searched: >-
  The upgrade notes and the commits to Kafka's server modules were searched for loss, duplicates, wrong order and stalls,
  from the 3.9 branch up to August 2026, and only a sample of older ones. Later fixes are missing, even if 4.2.2, 4.3.2 or 4.4.0 has them.
releases: [
  3.4.0, 3.4.1, 3.5.0, 3.5.1, 3.5.2, 3.6.0, 3.6.1, 3.6.2, 3.7.0, 3.7.1, 3.7.2, 3.8.0, 3.8.1, 3.9.0, 3.9.1, 3.9.2,
  4.0.0, 4.0.1, 4.0.2, 4.1.0, 4.1.1, 4.1.2, 4.2.0, 4.2.1, 4.2.2, 4.3.0, 4.3.1, 4.3.2, 4.4.0
]
findings:
  - id: kafka/KAFKA-20841
    title: A group coordinator cannot load its groups, because it reads the unwritten end of a preallocated segment
    impact: stall
    since: 4.3.1
    needs: [the setting `log.preallocate=true`]
    reports: [https://github.com/apache/kafka/pull/23446]
  - id: kafka/23074
    title: A share group gets records again after a leader change, because a late state write has moved its start offset back
    impact: duplicates
    introduced: 4.1.0
    fixed: 4.4.0
    needs: [share groups]
    reports: [https://github.com/apache/kafka/pull/23074]
  - id: kafka/KAFKA-20732
    title: Retention by size counts local segments twice on a new leader, and deletes records that it should keep
    impact: loss
    feature: 3.6.0
    since: 3.9.0
    fixed: 4.4.0
    backports: [4.3.2]
    needs: [tiered storage, "`retention.bytes`"]
    reports: [https://github.com/apache/kafka/pull/22661]
  - id: kafka/KAFKA-20634
    title: A group coordinator that loses its partition confirms offset commits that were truncated, so records are consumed again
    impact: duplicates
    introduced: 4.0.0
    fixed: 4.4.0
    backports: [4.2.2, 4.3.1]
    reports: [https://github.com/apache/kafka/pull/22444]
  - id: kafka/KAFKA-20505
    title: A broker deadlocks when it completes a state update of a share partition
    impact: stall
    feature: 4.1.0
    since: 4.2.0
    fixed: 4.3.0
    backports: [4.2.1]
    needs: [share groups]
    reports: [https://github.com/apache/kafka/pull/22126]
  - id: kafka/KAFKA-20322
    title: >-
      Transactions cannot complete during a rolling upgrade, because the coordinator sends markers in a version that older
      brokers lack
    impact: stall
    introduced: 4.2.0
    fixed: 4.3.0
    backports: [4.2.1]
    needs: [transactions, brokers older than 4.2.0 in the same cluster]
    reports: [https://github.com/apache/kafka/pull/21782]
  - id: kafka/KAFKA-20310
    title: A producer is stuck at its last epoch if the transaction coordinator fails over while it replaces the producer ID
    impact: stall
    introduced: 4.0.0
    fixed: 4.3.0
    needs: [transactions, transaction version 2]
    reports: [https://github.com/apache/kafka/pull/21828]
  - id: kafka/KAFKA-20090
    title: A transaction stays open if it times out at the producer's last epoch and a late abort arrives
    impact: stall
    introduced: 4.0.0
    fixed: 4.3.0
    needs: [transaction version 2]
    reports: [https://github.com/apache/kafka/pull/21506]
  - id: kafka/KAFKA-19233
    title: A fenced member of a share group or a streams group cannot rejoin
    impact: stall
    introduced: 4.1.0
    fixed: 4.2.0
    needs: [share groups or streams groups]
    reports: [https://github.com/apache/kafka/pull/21309]
  - id: kafka/KAFKA-19571
    title: A log directory goes offline if a flush races with the end of a replica's move to another directory
    impact: stall
    feature: 1.1.0
    since: 3.6.0
    fixed: 4.2.0
    backports: [4.0.2, 4.1.2]
    needs: [replicas that move between log directories]
    reports: [https://github.com/apache/kafka/pull/20289]
  - id: kafka/KAFKA-19862
    title: A group coordinator cannot load its groups if the offsets topic is compacted during the load
    impact: stall
    introduced: 4.0.0
    fixed: 4.2.0
    backports: [4.0.2, 4.1.2]
    needs: [KIP-848 groups or streams groups]
    reports: [https://github.com/apache/kafka/pull/20907]
  - id: kafka/KAFKA-19888
    title: A group coordinator stays unavailable if the system clock goes back while it loads its groups
    impact: stall
    introduced: 4.0.0
    fixed: 4.2.0
    backports: [4.0.2, 4.1.2]
    reports: [https://github.com/apache/kafka/pull/20986]
  - id: kafka/KAFKA-19546
    title: No rebalance assigns the new topics of a classic static member that replaces a group's last KIP-848 member
    impact: stall
    introduced: 4.0.0
    fixed: 4.2.0
    backports: [4.0.2, 4.1.1]
    needs: [KIP-848 groups, static members, a return to the classic protocol]
    reports: [https://github.com/apache/kafka/pull/20417]
  - id: kafka/KAFKA-19716
    title: A group coordinator runs out of memory while it loads a large, uncompacted partition of the offsets topic
    impact: stall
    introduced: 4.0.0
    fixed: 4.2.0
    backports: [4.0.2, 4.1.1]
    needs: [many offset commits in transactions]
    reports: [https://github.com/apache/kafka/pull/20547]
  - id: kafka/KAFKA-19390
    title: A broker on Linux keeps the old mappings of resized index files, and crashes when it reaches `vm.max_map_count`
    impact: panic
    since: 2.8.0
    fixed: 4.2.0
    backports: [3.9.2, 4.0.2, 4.1.1]
    reports: [https://github.com/apache/kafka/pull/19961]
  - id: kafka/KAFKA-19427
    title: A group coordinator allocates the maximum message size for each partition of the offsets topic, and runs out of memory
    impact: stall
    introduced: 4.0.0
    fixed: 4.1.0
    backports: [4.0.1]
    needs: [a large `message.max.bytes`]
    reports: [https://github.com/apache/kafka/pull/20040]
  - id: kafka/KAFKA-19407
    title: A race corrupts a segment's record of its largest timestamp, and the replication of the partition stops
    impact: stall
    since: 3.0.0
    fixed: 4.1.0
    backports: [4.0.1]
    reports: [https://github.com/apache/kafka/pull/19972]
  - id: kafka/KAFKA-18345
    title: Controllers keep starting elections at the same moment, so that none becomes the leader
    impact: stall
    introduced: 2.8.0
    fixed: 4.1.0
    backports: [3.9.2, 4.0.1]
    needs: [KRaft]
    reports: [https://github.com/apache/kafka/pull/19658]
  - id: kafka/KAFKA-19192
    title: An upgraded server cannot start if its bootstrap checkpoint has a metadata version before 3.3-IV3
    impact: stall
    introduced: 4.0.0
    fixed: 4.1.0
    backports: [4.0.1]
    needs: [a KRaft cluster that was formatted with an old metadata version]
    reports: [https://github.com/apache/kafka/pull/19545]
  - id: kafka/KAFKA-18991
    title: A follower truncates committed records because of a fetch response from an older leader epoch
    impact: loss
    since: 2.8.0
    fixed: 4.1.0
    backports: [3.9.1, 4.0.1]
    reports: [https://github.com/apache/kafka/pull/19223]
  - id: kafka/KAFKA-17941
    title: A transaction coordinator never finishes loading if a segment of its log ends with an empty batch
    impact: stall
    feature: 0.11.0.0
    since: 3.9.0
    fixed: 4.0.0
    backports: [3.9.2]
    needs: [transactions]
    reports: [https://github.com/apache/kafka/pull/20529]
  - id: kafka/KAFKA-17062
    title: Retention by size counts failed uploads, and deletes remote segments too early
    impact: loss
    introduced: 3.6.0
    fixed: 3.9.0
    backports: [3.8.1]
    needs: [tiered storage, "`retention.bytes`"]
    reports: [https://github.com/apache/kafka/pull/16959]
  - id: kafka/KAFKA-16352
    title: A transaction stays in its prepare state if the coordinator's epoch changes while markers are pending
    impact: stall
    feature: 0.11.0.0
    since: 3.7.0
    fixed: 3.8.0
    needs: [transactions]
    reports: [https://github.com/apache/kafka/pull/15524]
  - id: kafka/KAFKA-16992
    title: Transactional writes fail during a rolling upgrade, because a broker verifies them in a version that older brokers lack
    impact: errors
    introduced: 3.6.0
    fixed: 3.8.0
    backports: [3.7.1]
    needs: [transactions, older brokers in the same cluster]
    reports: [https://github.com/apache/kafka/pull/15971]
  - id: kafka/KAFKA-16082
    title: >-
      A second log directory goes offline if a broker crashes during a replica's move and restarts without the first
      directory
    impact: stall
    introduced: 3.7.0
    fixed: 3.8.0
    backports: [3.7.1]
    needs: [KRaft, replicas that move between log directories]
    reports: [https://github.com/apache/kafka/pull/15136]
  - id: kafka/KAFKA-15353
    title: A partition becomes unavailable during a rolling upgrade, because a retried request gives it an empty ISR
    impact: stall
    introduced: 3.5.0
    fixed: 3.6.0
    backports: [3.5.2]
    needs: [an older controller in the same cluster]
    reports: [https://github.com/apache/kafka/pull/14236]
