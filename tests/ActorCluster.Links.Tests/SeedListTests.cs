using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Links.Tests;

public sealed class SeedListTests : IDisposable
{
    readonly HandClock _time = new();
    readonly string _file = Path.GetTempFileName();
    Func<IPAddress[]> _records = () => [];

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task AName_GivesAllItsAddressesWithThePort()
    {
        _records = () => [IPAddress.Parse("10.0.0.2"), IPAddress.Parse("fd00::1"), IPAddress.Parse("10.0.0.1"), IPAddress.Parse("10.0.0.2")];
        var seeds = Seeds("10.0.0.1:4050", "dns:nodes:4050");
        Assert.Equal(["10.0.0.1:4050"], seeds.Addresses);
        Assert.False(seeds.IsComplete);
        await seeds.LookAgainAsync();
        Assert.Equal(["10.0.0.1:4050", "10.0.0.2:4050", "[fd00::1]:4050"], seeds.Addresses);
        Assert.True(seeds.IsComplete);
    }

    [Theory]
    [InlineData("file:/a b/seeds", "file:/a b/seeds")]
    [InlineData(@" n1:1 file:C:\Program Files\my  seeds n2:1 ", "n1:1", @"file:C:\Program Files\my  seeds", "n2:1")]
    [InlineData("file:/a b file:/c d dns:nodes:1 env:SEEDS", "file:/a b", "file:/c d", "dns:nodes:1", "env:SEEDS")]
    [InlineData("file:/a, typo\r\nfile:/b\ntypo", "file:/a", "typo", "file:/b", "typo")]
    [InlineData("n1:1 typo\tn2:1,,", "n1:1", "typo", "n2:1")]
    [InlineData(" , ")]
    public void AList_IsSplitAtSpaces_ExceptWithinAPath(string text, params string[] expected) => Assert.Equal(expected, SeedSource.Split(text));

    [Fact]
    public async Task AFile_IsReadAgainWhenNoSeedResponds()
    {
        await File.WriteAllTextAsync(_file, "# old places\n10.0.0.1:1, 10.0.0.2:1\n");
        var seeds = Seeds("file:" + _file);
        await seeds.LookAgainAsync();
        Assert.Equal(["10.0.0.1:1", "10.0.0.2:1"], seeds.Addresses);

        await File.WriteAllTextAsync(_file, "10.0.0.3:1");
        await seeds.LookAgainAsync();
        Assert.Equal(2, seeds.Addresses.Count); // The last lookup is still recent.
        _time.Advance(TimeSpan.FromSeconds(1));
        await seeds.LookAgainAsync();
        Assert.Equal(["10.0.0.3:1"], seeds.Addresses);
    }

    [Fact]
    public async Task E87_AFailingSource_KeepsTheKnownAddresses_AndIsRetriedWithBackoff()
    {
        var asked = 0;
        _records = () => [IPAddress.Loopback];
        var seeds = Seeds("dns:nodes:1");
        await seeds.LookAgainAsync();
        _records = () =>
        {
            asked++;
            throw new SocketException((int)SocketError.HostNotFound);
        };
        for (var second = 0; second < 120; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await seeds.LookAgainAsync();
        }

        Assert.Equal(["127.0.0.1:1"], seeds.Addresses);
        Assert.Contains("dns:nodes:1", seeds.Problem, StringComparison.Ordinal);
        Assert.InRange(asked, 5, 9); // after 1, 2, 4, 8, 16, 30, 30, ... s
        seeds.Answered();
        await seeds.LookAgainAsync();
        Assert.InRange(asked, 6, 10);
    }

    [Fact]
    public async Task AFileWithAnInvalidEntry_IsRejectedAsAWhole()
    {
        await File.WriteAllTextAsync(_file, "10.0.0.1:1\n10.0.0.2");
        var seeds = Seeds("file:" + _file);
        await seeds.LookAgainAsync();
        Assert.Empty(seeds.Addresses);
        Assert.False(seeds.IsComplete);
        Assert.Contains("\"10.0.0.2\"", seeds.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AVariable_GivesWhatItLists()
    {
        var name = $"SEEDS_{Guid.NewGuid():N}";
        Assert.Contains(name, Assert.Throws<SeedException>(() => Seeds("env:" + name)).Message, StringComparison.Ordinal);
        Environment.SetEnvironmentVariable(name, "10.0.0.1:1, dns:nodes:2\r\n"); // as Windows saves it
        _records = () => [IPAddress.Loopback];
        var seeds = Seeds("10.0.0.9:1", "env:" + name);
        await seeds.LookAgainAsync();
        Assert.Equal(["10.0.0.9:1", "10.0.0.1:1", "127.0.0.1:2"], seeds.Addresses);

        Environment.SetEnvironmentVariable(name, "env:" + name);
        Assert.Throws<SeedException>(() => Seeds("env:" + name));
        Environment.SetEnvironmentVariable(name, null);
    }

    [Theory]
    [InlineData("env:")]
    [InlineData("nodes")]
    [InlineData("dns:nodes")]
    [InlineData("dns::1")]
    [InlineData("file:")]
    [InlineData("0.0.0.0:1")]
    [InlineData("a:0")]
    public void InvalidSeed_IsRejected(string text) => Assert.Throws<SeedException>(() => Seeds(text));

    SeedList Seeds(params string[] seeds) => new(seeds, _time, NullLogger.Instance, (_, _) => Task.FromResult(_records()));

    /// <summary>A clock that advances only manually. Its timers use the system clock.</summary>
    sealed class HandClock : TimeProvider
    {
        long _timestamp;

        public override long GetTimestamp() => _timestamp;

        public void Advance(TimeSpan time) => _timestamp += (long)(time.TotalSeconds * TimestampFrequency);
    }
}
