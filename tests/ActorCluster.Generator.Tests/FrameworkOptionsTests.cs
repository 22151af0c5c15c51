using System.Threading.Channels;
using System.Threading.RateLimiting;
using ActorCluster.Generator.RoundTrip;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.Caching.Distributed;

namespace ActorCluster.Generator.Tests;

/// <summary>The compiler and the serializer accept the same plain data classes of .NET's libraries.</summary>
public sealed class FrameworkOptionsTests
{
    static readonly TimeSpan Period = TimeSpan.FromMilliseconds(1500);

    [Fact]
    public void Plain_options_are_accepted_and_read_back()
    {
        AssertData(new TokenBucketRateLimiterOptions { TokenLimit = 5, ReplenishmentPeriod = Period, AutoReplenishment = false });
        AssertData(new FixedWindowRateLimiterOptions { PermitLimit = 2, Window = Period, QueueProcessingOrder = QueueProcessingOrder.NewestFirst });
        AssertData(new SlidingWindowRateLimiterOptions { SegmentsPerWindow = 3, QueueLimit = 4 });
        AssertData(new ConcurrencyLimiterOptions { PermitLimit = 7 });
        AssertData(new RateLimiterStatistics { CurrentAvailablePermits = 8, TotalFailedLeases = 9 });
        AssertData(new UnboundedChannelOptions { SingleReader = true });
        AssertData(new DistributedCacheEntryOptions { SlidingExpiration = Period });
        AssertData(QueueProcessingOrder.NewestFirst);
        AssertData(TaskStatus.Faulted);
    }

    [Fact]
    public void Objects_that_only_work_in_their_process_are_rejected()
    {
        using var limiter = new ConcurrencyLimiter(new() { PermitLimit = 1 });
        using var source = new CancellationTokenSource();
        AssertRejected(limiter);
        AssertRejected(source);
        AssertRejected(new ParallelOptions());
        AssertRejected(new AsyncLocal<int>());
        AssertRejected(new TaskCompletionSource());
        AssertRejected(new BoundedChannelOptions(1));
    }

    /// <summary>Releases do not store such a field, so a deployment that edits its initializer takes effect.</summary>
    [Fact]
    public void A_private_field_comes_from_its_initializer_and_a_change_to_it_is_rejected()
    {
        var format = GrainFormat.Json<Policy>();
        Assert.Equal("{}", format.Write(new Policy()).ToStringUtf8());
        Assert.Throws<NotSupportedException>(() => format.Write(new Policy().WithLimit(2)));
        Assert.Throws<NotSupportedException>(() => format.Write(new Policy().WithExpiration(TimeSpan.FromDays(1))));
    }

    static void AssertData<T>(T value)
    {
        Assert.Empty(Diagnose<T>("public class Box { readonly Value _hidden; public Value Open { get; set; } }"));
        var format = GrainFormat.Json<Box<T>>();
        var copy = format.Read(format.Write(new Box<T> { Open = value }));
        Assert.Equivalent(value, copy.Open, strict: true);
    }

    static void AssertRejected<T>(T value)
    {
        Assert.Equal(["ACTOR010"], Diagnose<T>("public class Box { public Value Open { get; set; } }"));
        Assert.Throws<NotSupportedException>(() => GrainFormat.Json<T>().Write(value));
    }

    static IEnumerable<string> Diagnose<T>(string box)
    {
        var name = typeof(T).IsGenericType ? "System.Threading.AsyncLocal<int>" : typeof(T).FullName;
        var compilation = ContractBuild.Compile($"using Value = {name}; {box} public interface IUses : IGrain {{ Task Put(Box box); }}");
        Assert.DoesNotContain(compilation.GetDiagnostics(), found => found.Severity == Microsoft.CodeAnalysis.DiagnosticSeverity.Error);
        return CSharpGeneratorDriver.Create(new RoundTripGenerator()).RunGenerators(compilation).GetRunResult().Diagnostics.Select(found => found.Id);
    }

    sealed class Policy
    {
        readonly ConcurrencyLimiterOptions _limits = new() { PermitLimit = 1 };
        readonly DistributedCacheEntryOptions _cache = new() { SlidingExpiration = Period };

        public Policy WithLimit(int permits)
        {
            _limits.PermitLimit = permits;
            return this;
        }

        public Policy WithExpiration(TimeSpan time)
        {
            _cache.SlidingExpiration = time;
            return this;
        }
    }

    sealed class Box<T>
    {
        public T? Open { get; set; }
    }
}
