using EdgeAgent.Hot;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

public sealed class HotSetTests
{
    static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    static readonly HotLimits Limits = new(Fewest: 1, Most: 10, TimeSpan.FromMinutes(5), Bytes: 100);

    /// <summary>Tests the edge runner's hot reuse property: an idle instance is used before a new one is created.</summary>
    [Fact]
    public void Idle_instances_are_reused_newest_first()
    {
        Prop.ForAll(Gen.Choose(0, 3).ListOf().ToArbitrary(), keys =>
        {
            var (set, waiting, made) = (new HotSet<int, int>(Limits with { Bytes = long.MaxValue }), new Stack<(int Key, int Instance)>(), 0);
            foreach (var key in keys)
            {
                var expected = waiting.Where(w => w.Key == key).Select(w => (int?)w.Instance).FirstOrDefault();
                if (set.TryTake(key, out var instance) != expected.HasValue || (expected ?? 0) != instance) return false;
                if (expected is null)
                {
                    set.Add(key);
                    instance = ++made;
                }

                waiting = new Stack<(int, int)>(waiting.Where(w => w.Instance != instance).Reverse());
                waiting.Push((key, instance));
                set.Return(key, instance, bytes: 1, Noon);
            }

            return set.Count == made && made == keys.Distinct().Count();
        }).MustHold();
    }

    /// <summary>Tests the edge runner's eviction order property for instances.</summary>
    [Fact]
    public void Low_memory_evicts_only_as_many_least_recently_used_instances_as_needed()
    {
        Prop.ForAll(Gen.Choose(0, 40).ListOf().ToArbitrary(), sizes =>
        {
            var set = new HotSet<int, int>(Limits);
            for (var i = 0; i < sizes.Count; i++)
            {
                set.Add(i % 3);
                set.Return(i % 3, i, sizes[i], Noon);
            }

            var gone = set.Sweep(Noon);
            var left = sizes.Skip(gone.Count).Sum();
            return gone.SequenceEqual(Enumerable.Range(0, gone.Count)) && left <= 80 && left == set.IdleBytes
                && (gone.Count == 0 || left + sizes[gone.Count - 1] > 80);
        }).MustHold();
    }

    [Fact]
    public void Instances_that_are_idle_too_long_are_evicted_except_one()
    {
        var set = new HotSet<string, int>(Limits);
        for (var i = 0; i < 4; i++) set.Add("hello");
        for (var i = 0; i < 3; i++) set.Return("hello", i, 1, Noon.AddMinutes(i));
        Assert.Equal([0], set.Sweep(Noon.AddMinutes(5)));
        Assert.Equal([1, 2], set.Sweep(Noon.AddMinutes(60)));
        Assert.Equal(1, set.CountOf("hello"));
        set.Return("hello", 3, 1, Noon.AddMinutes(60));
        Assert.Equal([], set.Sweep(Noon.AddDays(1)));
        Assert.Equal([3], set.Clear("hello"));
        Assert.Equal(0, set.Count);
    }
}
