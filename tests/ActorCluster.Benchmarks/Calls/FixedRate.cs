using System.Diagnostics;
using System.Threading.Channels;
using ActorCluster.Benchmarks.Groups;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>Runs an open loop. A call's latency starts when the call is due, so it includes any wait for a free caller.</summary>
static class FixedRate
{
    public static async Task<LatencyHistogram> RunAsync(int rate, int callers, Func<long, Task> call, TimeSpan duration, CancellationToken ct)
    {
        var dueTimes = Channel.CreateUnbounded<TimeSpan?>();
        var latencies = new LatencyHistogram();
        var clock = new Stopwatch();
        Task[] calling = [.. Enumerable.Range(0, callers).Select(CallAsync)];

        // The pacer has its own thread, because timers are too coarse for intervals of a millisecond.
        await Task.WhenAll([Task.Factory.StartNew(Pace, ct, TaskCreationOptions.LongRunning, TaskScheduler.Default), .. calling]);
        return latencies;

        void Pace()
        {
            clock.Start();
            for (var number = 0L; number < rate * duration.TotalSeconds && !ct.IsCancellationRequested; number++)
            {
                var due = TimeSpan.FromSeconds((double)number / rate);
                while (clock.Elapsed < due) Thread.Sleep(1);
                dueTimes.Writer.TryWrite(due);
            }

            // Null stops a caller.
            for (var caller = 0; caller < callers; caller++) dueTimes.Writer.TryWrite(null);
        }

        async Task CallAsync(int caller)
        {
            for (long number = caller; await NextAsync() is { } due; number += callers)
            {
                await call(number);
                lock (latencies) latencies.Add(clock.Elapsed - due);
            }
        }

        // ReadAsync wakes one caller per call, whereas ReadAllAsync would wake all idle callers.
        ValueTask<TimeSpan?> NextAsync() => dueTimes.Reader.ReadAsync(ct);
    }
}
