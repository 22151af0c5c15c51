using Edge.Contracts;
using EdgeAgent.Limits;
using EdgeAgent.Sync;
using EdgeAgent.Tests.Fixture;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

/// <summary>Tests quotas, the circuit breaker and backoff in isolation.</summary>
public sealed class LimitTests
{
    static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void No_minute_has_more_calls_than_the_quota_wherever_it_begins()
    {
        var quota = new FunctionQuota { PerMinute = 7 };
        Prop.ForAll(Gen.Choose(0, 20_000).NonEmptyListOf().ToArbitrary(), pauses =>
        {
            var (meter, now, admitted) = (new QuotaMeter(), Noon, new List<DateTimeOffset>());
            foreach (var pause in pauses.Concat(Enumerable.Repeat(900, 50)))
            {
                now += TimeSpan.FromMilliseconds(pause);
                var refusal = meter.TryEnter(quota, now);
                var inMinute = admitted.Count(at => now - at < TimeSpan.FromMinutes(1));
                if (refusal is null ? inMinute >= 7 : admitted.Count(at => now - at < TimeSpan.FromSeconds(61)) < 7) return false;
                if (refusal is not null)
                {
                    if (new QuotaMeter().TryEnter(quota, now) is not null || refusal.RetryAfter > TimeSpan.FromSeconds(61)) return false;
                    continue;
                }

                admitted.Add(now);
                meter.Leave(TimeSpan.Zero, now);
            }

            return meter.Running == 0;
        }).MustHold();
    }

    [Fact]
    public void A_caller_that_waits_for_the_retry_delay_is_admitted()
    {
        var (meter, quota) = (new QuotaMeter(), new FunctionQuota { PerMinute = 2, Concurrent = 3, CpuSecondsPerDay = 5 });
        Assert.Null(meter.TryEnter(quota, Noon));
        Assert.Null(meter.TryEnter(quota, Noon.AddSeconds(10)));
        var refusal = meter.TryEnter(quota, Noon.AddSeconds(20))!;
        Assert.NotNull(meter.TryEnter(quota, Noon.AddSeconds(20) + refusal.RetryAfter - TimeSpan.FromSeconds(1)));
        Assert.Null(meter.TryEnter(quota, Noon.AddSeconds(20) + refusal.RetryAfter));

        Assert.Contains("3 concurrent requests", meter.TryEnter(quota, Noon.AddHours(1))!.Message, StringComparison.Ordinal);
        meter.Leave(TimeSpan.FromSeconds(5), Noon.AddHours(1));
        refusal = meter.TryEnter(quota, Noon.AddHours(1))!;
        Assert.Equal(TimeSpan.FromHours(11), refusal.RetryAfter);
        Assert.Null(meter.TryEnter(quota, Noon.AddHours(1) + refusal.RetryAfter));
    }

    [Fact]
    public void A_restart_does_not_reset_the_daily_quota()
    {
        using var folder = new TestFolder();
        var (file, quota, now) = (Path.Combine(folder.Path, "usage.json"), new FunctionQuota { CpuSecondsPerDay = 5 }, DateTimeOffset.UtcNow);
        var before = new QuotaMeters(file, TimeProvider.System);
        Assert.Null(before.Of("hello").TryEnter(quota, now));
        before.Of("hello").Leave(TimeSpan.FromSeconds(5), now);
        before.Save();

        var after = new QuotaMeters(file, TimeProvider.System);
        after.Save();
        after = new QuotaMeters(file, TimeProvider.System);
        Assert.NotNull(after.Of("hello").TryEnter(quota, now));
        Assert.Null(after.Of("hello").TryEnter(quota, now.AddDays(1)));
        Assert.Null(after.Of("other").TryEnter(quota, now));
    }

    [Fact]
    public void The_breaker_opens_on_failures_and_closes_after_one_success()
    {
        var breaker = new CircuitBreaker();
        for (var i = 1; i < CircuitBreaker.FewestFailures; i++) Assert.False(breaker.Report(failed: true, Noon));
        Assert.True(breaker.Report(failed: true, Noon));
        Assert.False(breaker.TryEnter(Noon + CircuitBreaker.OpenFor / 2));
        Assert.Equal(CircuitBreaker.OpenFor / 2, breaker.RetryAfter(Noon + CircuitBreaker.OpenFor / 2));

        var later = Noon + CircuitBreaker.OpenFor;
        Assert.True(breaker.TryEnter(later));
        Assert.False(breaker.TryEnter(later));
        Assert.True(breaker.Report(failed: true, later));

        later += CircuitBreaker.OpenFor;
        Assert.True(breaker.TryEnter(later));
        Assert.Equal(BreakerState.HalfOpen, breaker.State);
        breaker.Report(failed: false, later);
        Assert.True(breaker.TryEnter(later) && breaker.TryEnter(later));
    }

    [Fact]
    public void The_breaker_stays_closed_while_most_calls_work()
    {
        var calls = Gen.Choose(0, 2).Select(n => n == 0).ListOf();
        Prop.ForAll(calls.ToArbitrary(), failures =>
        {
            var (breaker, seen) = (new CircuitBreaker(), new List<bool>());
            foreach (var failed in failures)
            {
                seen.Add(failed);
                var window = seen.TakeLast(CircuitBreaker.Window).ToList();
                var isBad = window.Count(f => f) >= CircuitBreaker.FewestFailures && window.Count(f => f) * 2 >= window.Count;
                if (breaker.Report(failed, Noon) != isBad) return false;
                if (isBad) return breaker.State == BreakerState.Open;
            }

            return breaker.State == BreakerState.Closed;
        }).MustHold();
    }

    /// <summary>The edge runner's property of back-off.</summary>
    [Fact]
    public void Waits_double_from_one_second_to_a_minute()
    {
        Prop.ForAll(Gen.Choose(1, 10_000).ToArbitrary(), Gen.Choose(0, 100).ToArbitrary(), (failures, percent) =>
        {
            var (wait, most) = (Backoff.Default.Wait(failures, percent / 100.0), TimeSpan.FromSeconds(failures < 7 ? 1 << (failures - 1) : 60));
            return wait >= TimeSpan.FromSeconds(1) && wait <= most && wait >= most / 2 && Backoff.Default.Wait(failures, 1) == most;
        }).MustHold();
    }
}
