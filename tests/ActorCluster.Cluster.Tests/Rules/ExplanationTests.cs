using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Rules;

public interface ITurnstile : IGrain
{
    Task Hold();

    Task Pass();

    [Reentrant]
    Task Linger();
}

/// <summary>The log explains the steps of a call, why it waits, and which attributes have no effect.</summary>
public sealed class ExplanationTests
{
    readonly Signals _signals = new();

    [Fact]
    public async Task The_debug_log_names_the_call_that_another_waits_for()
    {
        await using var app = await StartAsync(new GrainKindOptions());
        var holding = app.Grains.Turnstile("a").Hold();
        await _signals.Held.Task.WaitAsync(WaitTimeout);
        var passing = app.Grains.Turnstile("a").Pass();

        var entry = await app.LoggedAsync("turnstile/a waits for").WaitAsync(WaitTimeout);
        _signals.Released.SetResult();
        await Task.WhenAll(holding, passing);
        Assert.Matches("Pass.* waits for .*Hold.* to return", entry);
    }

    [Fact]
    public async Task The_debug_log_follows_a_call_from_its_arrival_to_its_reply()
    {
        await using var app = await StartAsync(new GrainKindOptions());
        // A node has joined before it leads its partition, so its first call can need several attempts.
        await app.Grains.Turnstile("first").Pass();
        await app.Grains.Turnstile("a").Pass();

        var last = await app.LoggedAsync("turnstile/a has succeeded").WaitAsync(WaitTimeout);

        // Proto.Actor's logger is static, so the log can also have the calls of other tests.
        var entries = app.Log.Select(entry => entry.Text).Where(text => text.Contains("/Pass of grain turnstile/a ", StringComparison.Ordinal));
        var call = last[..last.IndexOf(':', StringComparison.Ordinal)];
        Assert.All(entries, text => Assert.StartsWith(call, text, StringComparison.Ordinal));
        Assert.Matches(
            "^has arrived from [^;]+; starts; has changed nothing, and waits for its confirmation; has succeeded$",
            string.Join("; ", entries.Select(text => text.Split("turnstile/a ")[1])));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 1)]
    public async Task An_attribute_without_effect_is_reported_at_startup(int workers, int warnings)
    {
        await using var app = await StartAsync(new GrainKindOptions { Workers = workers });
        Assert.Equal(warnings, app.Warnings.Count(warning => warning.Contains("[Reentrant] has no effect") && warning.Contains("Linger")));
    }

    /// <summary>On a busy machine, an attempt with the default timeout would be retried, and the log would show both.</summary>
    Task<TestApplication> StartAsync(GrainKindOptions options) => TestApplication.Of(
        services => services
            .AddLogging(logging => logging.AddFilter("ActorCluster.Grains", LogLevel.Debug))
            .AddSingleton(_signals)
            .AddGrain<TurnstileGrain>("turnstile", options),
        node => node.Keyspace = node.Keyspace with { AttemptTimeout = node.RequestTimeout }).StartAsync();

    sealed class Signals
    {
        public TaskCompletionSource Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    sealed class TurnstileGrain(Signals signals) : ReplicatedGrain<Empty>, ITurnstile
    {
        public Task Hold()
        {
            signals.Held.TrySetResult();
            return signals.Released.Task;
        }

        public Task Pass() => Task.CompletedTask;

        public async Task Linger() => await Task.Yield();
    }
}
