using System.Globalization;
using System.Security.Cryptography;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;
using Kind = ActorCluster.Protocol.Keyspace.KvChange.Types.Kind;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Checks all key operations against a dictionary and a list.</summary>
public class KeysModelTests
{
    static readonly string[] Alphabet = ["a", "b", "/", "\"", "\n", "ü", "漢", "\ud83d\ude00", "\uffff", "__proto__", "../"];

    [Theory]
    [InlineData(1, 5)]
    [InlineData(2, 40)]
    [InlineData(3, 40)]
    [InlineData(4, 400)]
    [Trait(Suite.Name, Suite.Full)]
    public void Keys_behave_like_a_dictionary(int seed, int keys)
    {
        var run = new Run(seed, keys);
        for (var step = 0; step < 3000; step++) run.Step();
        Assert.InRange(run.Expired, 20, int.MaxValue);
        Assert.InRange(run.TooOld, 1, int.MaxValue);
    }

    [Fact]
    public void A_prefix_range_contains_the_keys_that_start_with_it()
    {
        foreach (var prefix in new[] { "", "a", "a\uffff", "\uffff", "\uffff\uffff" })
        {
            var range = KeyRange.Of(new KvRange { Prefix = prefix });
            foreach (var key in new[] { "a", "ab", "a\uffff", "a\uffffb", "b", "\uffff", "\uffffz", "\uffff\uffff1" })
                Assert.Equal(key.StartsWith(prefix, StringComparison.Ordinal), range.Contains(key));
        }
    }

    [Fact]
    public void Keys_expire_even_when_one_entry_cannot_remove_them_all()
    {
        var run = new Run(seed: 1, keys: 1);
        for (var i = 0; i < PartitionStateMachine.MaxExpired + 10; i++) run.Apply(new KvRequest { Put = new KvPut { Key = $"k{i}", TtlMs = 10 } });
        run.Clock += 11;
        run.Apply(new KvRequest { Put = new KvPut { Key = "other" } });
        Assert.Equal(11, run.Machine.Store.Count);
        Assert.Equal("other", Assert.Single(run.Read(new KvScan { Limit = 100 }).Rows).Key);
        Assert.Null(run.Machine.Find("k999"));
        run.Apply(new KvRequest { Put = new KvPut { Key = "other" } });
        Assert.Equal((1, 0UL), (run.Machine.Store.Count, run.Machine.NextDeadlineMs));
    }

    sealed class Run : IKeyObserver
    {
        readonly Random _random;
        readonly string[] _keys;
        readonly SortedDictionary<string, KvEntry> _model = new(StringComparer.Ordinal);
        readonly List<(ulong Index, string Key, Kind Kind, string Value)> _changes = [];
        readonly KeyHistory _history = new(maxChanges: 100, maxBytes: 20_000);

        public Run(int seed, int keys)
        {
            _random = new Random(seed);
            _keys = [.. Enumerable.Range(0, keys).Select(
                _ => string.Concat(Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Alphabet[_random.Next(Alphabet.Length)])))];
            Machine = new PartitionStateMachine(0) { Observer = this };
        }

        public PartitionStateMachine Machine { get; }

        public ulong Clock { get; set; } = 1;

        public int Expired { get; private set; }

        public int TooOld { get; private set; }

        public void Step()
        {
            var key = _keys[_random.Next(_keys.Length)];
            if (_random.Next(3) == 0) Clock += (ulong)_random.Next(300);
            ExpireInModel();
            var exists = _model.TryGetValue(key, out var before);
            var condition = Condition(exists ? before : null, out var holds);
            var ttl = _random.Next(3) == 0 ? (ulong)_random.Next(1, 2000) : 0;
            switch (_random.Next(10))
            {
                case < 4:
                    var value = _random.Next(3) == 0 ? "text" : _random.Next(-50, 50).ToString(CultureInfo.InvariantCulture);
                    if (Expect(new KvRequest
                    {
                        Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value), TtlMs = ttl, Condition = condition },
                    }, holds) is null)
                        break;
                    Write(key, value, ttl == 0 ? 0 : Clock + ttl);
                    break;
                case < 6:
                    if (Expect(new KvRequest { Delete = new KvDelete { Key = key, Condition = condition } }, holds) is not { } deleted) break;
                    Assert.Equal(exists, deleted.Found);
                    if (_model.Remove(key)) Note(key, Kind.Deleted, "");
                    break;
                case < 9:
                    Add(key, condition, holds, exists ? before : null, _random.Next(4) == 0 ? ttl : null);
                    break;
                default:
                    if (Expect(new KvRequest { Extend = new KvExtend { Key = key, TtlMs = ttl, Condition = condition } }, holds) is not { } extended)
                        break;
                    Assert.Equal((exists, before.Version), (extended.Found, extended.Version));
                    if (exists) _model[key] = before with { ExpiresMs = ttl == 0 ? 0 : Clock + ttl };
                    break;
            }

            Check();
        }

        public CommandReply Apply(KvRequest request)
        {
            var entry =
                new Entry { Index = Machine.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = Commands.Of(request, null, 1, Clock) };
            return (CommandReply)Machine.Apply(entry)!;
        }

        public KvReply Read(KvScan scan) => new KeyReader(Machine.Store.Capture(), Machine.ClockMs, 0).Read(scan);

        void Add(string key, KvCondition? condition, bool holds, KvEntry? before, ulong? ttl)
        {
            var amount = _random.Next(10) switch { 0 => long.MaxValue, 1 => long.MinValue, _ => _random.Next(-9, 9) };
            var request = new KvAdd { Key = key, Amount = amount, Condition = condition };
            if (ttl is { } given) request.TtlMs = given;
            var number = 0L;
            var isNumber = before is not { } entry || long.TryParse(entry.Value.ToStringUtf8(), CultureInfo.InvariantCulture, out number);
            var sum = (Int128)number + amount;
            var error = !holds
                ? ErrorCode.PreconditionFailed
                : !isNumber ? ErrorCode.NotANumber : sum != (long)sum ? ErrorCode.NumberTooLarge : ErrorCode.None;
            var reply = Apply(new KvRequest { Add = request });
            Assert.Equal(error, reply.Failure?.Code ?? ErrorCode.None);
            if (error != ErrorCode.None) return;
            Assert.Equal((long)sum, reply.Number);
            Write(key, sum.ToString(CultureInfo.InvariantCulture), ttl is { } set ? set == 0 ? 0 : Clock + set : before?.ExpiresMs ?? 0);
        }

        /// <summary>Returns the reply, or null if the write was correctly rejected.</summary>
        CommandReply? Expect(KvRequest request, bool holds)
        {
            var reply = Apply(request);
            Assert.Equal(holds ? ErrorCode.None : ErrorCode.PreconditionFailed, reply.Failure?.Code ?? ErrorCode.None);
            return holds ? reply : null;
        }

        KvCondition? Condition(KvEntry? entry, out bool holds)
        {
            holds = true;
            switch (_random.Next(8))
            {
                case 0:
                    holds = entry is not null;
                    return new KvCondition { Match = new KvVersions { Any = true } };
                case 1:
                    holds = entry is null;
                    return new KvCondition { NoneMatch = new KvVersions { Any = true } };
                case 2:
                    var expected = ByteString.CopyFromUtf8(_random.Next(2) == 0 && entry is { } known ? known.Value.ToStringUtf8() : "text");
                    holds = entry?.Value == expected;
                    return new KvCondition { ValueSha256 = ByteString.CopyFrom(SHA256.HashData(expected.Span)) };
                default:
                    return null;
            }
        }

        void Write(string key, string value, ulong expires)
        {
            _model[key] = new KvEntry(ByteString.CopyFromUtf8(value), Machine.AppliedIndex, "", expires);
            Note(key, Kind.Put, value);
        }

        void ExpireInModel()
        {
            foreach (var (key, _) in _model.Where(e => e.Value.ExpiresMs > 0 && e.Value.ExpiresMs <= Clock).OrderBy(e => e.Value.ExpiresMs)
                .ThenBy(e => e.Key, StringComparer.Ordinal).ToArray())
            {
                _model.Remove(key);
                _changes.Add((Machine.AppliedIndex + 1, key, Kind.Expired, ""));
                Expired++;
            }
        }

        void Note(string key, Kind kind, string value) => _changes.Add((Machine.AppliedIndex, key, kind, value));

        void Check()
        {
            var range = new KvRange { Prefix = _random.Next(2) == 0 ? "" : _keys[_random.Next(_keys.Length)][..1] };
            if (char.IsSurrogate(range.Prefix.FirstOrDefault())) range.Prefix = "";
            if (_random.Next(3) == 0) range.From = _keys[_random.Next(_keys.Length)];
            if (_random.Next(3) == 0) range.To = _keys[_random.Next(_keys.Length)];
            bool Has(string key) => key.StartsWith(range.Prefix, StringComparison.Ordinal) && string.CompareOrdinal(key, range.From) >= 0
                && (range.To.Length == 0 || string.CompareOrdinal(key, range.To) < 0);
            CheckScan(range, [.. _model.Where(e => Has(e.Key))]);
            CheckHistory(range, Has);
            if (_random.Next(100) == 0) CheckSnapshot();
        }

        void CheckScan(KvRange range, KeyValuePair<string, KvEntry>[] expected)
        {
            var backwards = _random.Next(2) == 0;
            if (backwards) Array.Reverse(expected);
            var found = new List<KvRow>();
            var scan = new KvScan { Range = range, Backwards = backwards, Limit = (uint)_random.Next(1, 20) };
            for (var more = true; more; scan.After = found.LastOrDefault()?.Key ?? "")
            {
                var page = Read(scan);
                found.AddRange(page.Rows);
                more = page.More;
            }

            Assert.Equal(expected.Select(e => (e.Key, e.Value.Value, e.Value.Version)), found.Select(r => (r.Key, r.Value, r.Version)));
        }

        void CheckHistory(KvRange range, Func<string, bool> has)
        {
            var index = Machine.AppliedIndex - Math.Min(Machine.AppliedIndex, (ulong)_random.Next(150));
            var (after, end) = (KeyHistory.PositionOf(index), KeyHistory.PositionOf(Machine.AppliedIndex));
            if (after < _history.Begin)
            {
                TooOld++;
                return;
            }

            var found = new List<KeyChange>();
            while (after < end)
            {
                var page = new List<KeyChange>();
                after = _history.Read(after, KeyRange.Of(range), _random.Next(1, 10), 1000, page);
                found.AddRange(page);
            }

            Assert.Equal(
                _changes.Where(c => c.Index > index && has(c.Key)).Select(c => (c.Index, c.Key, c.Kind, c.Value)),
                found.Select(c => (c.Version, c.Key, c.Kind, c.Value.ToStringUtf8())));
        }

        void CheckSnapshot()
        {
            var restored = new PartitionStateMachine(0);
            restored.Restore(new MemoryStream(TestPartition.Snapshot(Machine)));
            Assert.Equal(TestPartition.Snapshot(Machine), TestPartition.Snapshot(restored));
            Assert.Equal((Machine.ClockMs, Machine.NextDeadlineMs, Machine.Bytes), (restored.ClockMs, restored.NextDeadlineMs, restored.Bytes));
        }

        void IKeyObserver.Written(string key, in KvEntry entry) => _history.Add(key, Kind.Put, entry.Value, entry.Version, entry.ContentType);

        void IKeyObserver.Removed(string key, ulong index, bool expired) =>
            _history.Add(key, expired ? Kind.Expired : Kind.Deleted, ByteString.Empty, index, "");

        void IKeyObserver.Heard(ulong term, ulong clockMs) => Assert.Equal(Clock, clockMs);

        void IKeyObserver.Applied(ulong index) => _history.Reach(index);

        void IKeyObserver.Restored(ulong index, ulong clockMs) => Assert.Fail("nothing is restored into this one");
    }
}
