using ActorCluster.Protocol;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>
/// Runs a few cores under random schedules with delayed, duplicated, reordered and lost messages, slow disks, crashes that lose unsynced writes, and
/// snapshots. <see cref="World.CheckSafety"/> runs after every step. After the faults end, all replicas must agree and contain every acknowledged
/// command. The whole-node simulation covers more, but this test finds a broken core in a second and reproduces it from a seed.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CoreFuzzTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 10, large: 200);

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(2, 0, false)]
    [InlineData(3, 0, false)]
    [InlineData(5, 0, false)]
    [InlineData(1, 2, false)]
    [InlineData(3, 1, false)]
    [InlineData(3, 3, false)]
    [InlineData(5, 2, false)]
    [InlineData(3, 0, true)]
    [InlineData(5, 0, true)]
    [InlineData(3, 2, true)]
    public void Safety_holds_under_random_schedules_and_healed_groups_agree(int voters, int joining, bool leases)
    {
        var (acknowledged, forgotten, byLease, kept) = (0, 0, 0, 0);
        for (ulong seed = 1; seed <= (ulong)Seeds; seed++)
        {
            try
            {
                var run = new Run(voters, joining, leases, seed);
                acknowledged += run.Go();
                forgotten += run.Forgotten;
                byLease += run.ReadsByLease;
                kept += run.Kept;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new InvalidOperationException($"voters={voters} joining={joining} leases={leases} seed={seed}: {e.Message}", e);
            }
        }

        Assert.True(acknowledged > Seeds * 5, $"only {acknowledged} commands were acknowledged: the runs test too little");
        Assert.True(joining == 0 || forgotten > Seeds, $"only {forgotten} replicas were forgotten: the runs test too little");
        Assert.True(voters < 3 || kept > 0, "no replica kept entries for an absent member: the runs test too little");
        if (leases) Assert.True(byLease > Seeds, $"only {byLease} reads were served under a lease; the runs cover too little");
    }

    sealed class Run(int voters, int joining, bool leases, ulong seed)
    {
        readonly int _steps = 1000 * Math.Max(3, voters + joining);
        readonly Xoshiro256 _random = new(seed * 7919 + (ulong)voters);
        readonly World _world = World.OfVoters(voters, c => c with
        {
            KeepTailEntries = 3,
            KeepForSnapshotBytes = seed % 3 == 0 ? 300 : c.KeepForSnapshotBytes,
            KeepForAbsentBytes = (long)(seed % 5) * 200,
            MaxInflightMessages = 4,
            MaxAppendBytes = 200,
            StalledWriteTicks = 40,
            LeaseReads = leases,
            Priority = seed % 2 == 0 ? 1 : (int)(c.Self.Value % 3),
            MaxClockDrift = 0.1,
            SleepAfterTicks = (int)(seed % 4) * 2,
        }, seed);
        readonly Dictionary<(ulong Term, ulong Index), string> _proposed = [];
        readonly Dictionary<ulong, (ulong Uid, int AckedBefore)> _reads = [];
        readonly List<string> _acknowledged = [];
        ulong _nextRead = 1;

        /// <summary>Gets the number of replicas that were deleted.</summary>
        public int Forgotten { get; private set; }

        /// <summary>Gets how often a replica kept entries for a member that lacked them.</summary>
        public int Kept { get; private set; }

        int _nextCommand = 1;

        /// <summary>Gets the number of reads at a leader that held a lease.</summary>
        public int ReadsByLease { get; private set; }

        /// <returns>The number of acknowledged commands.</returns>
        public int Go()
        {
            for (var uid = voters + 1; uid <= voters + joining; uid++) _world.AddNode((ulong)uid);
            for (var i = 0; i < _steps; i++) Step();
            Settle();
            foreach (var replica in _world.Replicas.Values)
            {
                Assert.Equal(_world.Leader!.State, replica.State);
                Assert.All(_acknowledged, command => Assert.Contains(command, replica.State));
            }

            return _acknowledged.Count;
        }

        /// <summary>
        /// Advances the clocks, independently of the randomly delivered ticks. The slowest clock runs at real time, and the fastest runs a tenth
        /// faster.
        /// </summary>
        void LetTimePass()
        {
            var micros = _random.Next(5000 / (voters + joining));
            foreach (var replica in _world.Replicas.Values) replica.Advance(micros + micros * (long)(replica.Uid % 3) / 20);
        }

        void Step()
        {
            if (leases) LetTimePass();
            var uid = (ulong)_random.Next(1, voters + joining + 1);
            var replica = _world[uid];
            if (!replica.Up)
            {
                if (_random.Chance(0.05)) replica.Restart();
                return;
            }

            switch (_random.Next(100))
            {
                case < 5: _world.Core(uid).Tick(); break;
                case < 48: DeliverOne(); break;
                case < 70: Ready(uid); break;
                case < 82: _world.CompleteWrite(uid); break;
                case < 88: Apply(uid); break;
                case < 92: Propose(uid); break;
                case < 94: Read(uid); break;
                case < 95:
                    if (replica.WritesUnderWay == 0 && replica.AppliesWaiting == 0 && replica.Core.AppliedIndex >= replica.Core.FirstIndex)
                        replica.TakeSnapshot(sizeBytes: 600);
                    if (replica.Core.KeptLogBytes > 0 && ++Kept % 8 == 0) replica.Core.ReleaseKeptEntries();
                    if (replica.Core.LastIndex % 4 == 0) replica.Core.LimitTail((long)(replica.Core.Term % 3) * 200);
                    break;
                case < 96 when _random.Chance(0.1): _world.Core(uid).TransferLeadership(default); break;
                case < 97 when _random.Chance(0.1): _world.Core(uid).LeaderLost(_world.Core(uid).Leader); break;
                case < 98 when joining > 0: ChangeMembers(uid); break;
                case < 99 when joining > 0 && _random.Chance(0.5) && replica.Core.IsLeftOut: Forget(replica); break;
                case 98: PeerLost(uid, (ulong)_random.Next(1, voters + joining + 1)); break;
                case 99 when _random.Chance(0.3): Fault(uid); break;
            }
        }

        /// <summary>Deletes a replica that was removed from its group, as a node would. The group may add it again at any time.</summary>
        void Forget(Replica replica)
        {
            replica.Forget();
            Forgotten++;
        }

        void Fault(ulong uid)
        {
            switch (_random.Next(4))
            {
                case 0: _world[uid].Crash(); break;
                case 1: _world.Cut(uid); break;
                case 2: _world.Heal(); break;
                default: _world.Drop(m => m.To == uid); break;
            }
        }

        /// <summary>Reports to a replica, possibly falsely, that a peer is silent or has restarted.</summary>
        void PeerLost(ulong uid, ulong peer) => _world.Core(uid).PeerLost(new NodeUid(peer));

        void DeliverOne()
        {
            if (_world.Network.Count == 0) return;
            var message = _world.Network[_random.Next(_world.Network.Count)];
            _world.Deliver(m => ReferenceEquals(m, message), keep: _random.Chance(0.1));
        }

        void Ready(ulong uid)
        {
            if (_world.Core(uid).HasReady) _world.TakeReady(uid);
        }

        void Apply(ulong uid)
        {
            var replica = _world[uid];
            foreach (var entry in replica.Apply())
            {
                if (_proposed.Remove((entry.Term, entry.Index), out var command))
                {
                    Assert.Equal(command, entry.Payload.ToStringUtf8());
                    _acknowledged.Add(command);
                }
            }

            // A confirmed read whose index is applied sees every command that was acknowledged before the read began.
            foreach (var read in replica.Reads.Where(r => r.Rejected || r.Index <= replica.Core.AppliedIndex).ToList())
            {
                replica.Reads.Remove(read);
                var begun = _reads[read.ReadId];
                if (!read.Rejected) Assert.All(_acknowledged.Take(begun.AckedBefore), command => Assert.Contains(command, replica.State));
            }
        }

        void Propose(ulong uid)
        {
            var command = $"c{_nextCommand++}";
            var receipt = _world.Propose(uid, command);
            if (receipt.Accepted) _proposed[(receipt.Term, receipt.Index)] = command;
        }

        /// <summary>Requests a random set of voters, with some of the remaining nodes as learners.</summary>
        void ChangeMembers(ulong uid)
        {
            if (_world.Core(uid).Role != RaftRole.Leader || !_random.Chance(0.3)) return;
            var shuffled = _world.Replicas.Keys.OrderBy(_ => _random.Next(int.MaxValue)).Select(u => new NodeUid(u)).ToList();
            var count = _random.Next(1, shuffled.Count + 1);
            var learners = shuffled.Skip(count).Where(_ => _random.Chance(0.3)).ToList();
            _world.Core(uid).ChangeMembers(shuffled.Take(count).ToList(), learners);
        }

        void Read(ulong uid)
        {
            _reads[_nextRead] = (uid, _acknowledged.Count);
            if (_world.Core(uid).HasLease) ReadsByLease++;
            _world.Core(uid).ReadIndex(_nextRead++);
        }

        /// <summary>Ends all faults, and verifies that within several election timeouts a leader commits and all replicas catch up.</summary>
        void Settle()
        {
            _world.Heal();
            foreach (var replica in _world.Replicas.Values.Where(r => !r.Up)) replica.Restart();
            _world.Stabilize();

            // A partitioned or restarted node is eventually detected, even by replicas that went to sleep in the meantime.
            foreach (var uid in _world.Replicas.Keys)
                foreach (var peer in _world.Replicas.Keys)
                    PeerLost(uid, peer);
            var everybody = _world.Replicas.Keys.Select(u => new NodeUid(u)).ToList();
            for (var round = 0; round < 400; round++)
            {
                if (joining > 0) _world.Leader?.Core.ChangeMembers(everybody, []);
                foreach (var replica in _world.Replicas.Values) _world.Tick(replica.Uid);
                _world.Stabilize();
                foreach (var replica in _world.Replicas.Values) Apply(replica.Uid);
            }

            Assert.NotNull(_world.Leader);
            Assert.Equal(everybody, _world.Leader!.Core.Voters);
            Assert.True(_world.Propose(_world.Leader!.Uid, "last").Accepted);
            for (var round = 0; round < 3; round++)
            {
                _world.Stabilize();
                foreach (var replica in _world.Replicas.Values) _world.Tick(replica.Uid);
            }

            _world.Stabilize();
            Assert.All(_world.Replicas.Values, r => Assert.Equal("last", r.State[^1]));
        }
    }
}
