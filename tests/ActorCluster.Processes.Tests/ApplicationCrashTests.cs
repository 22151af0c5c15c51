using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol;
using ActorCluster.Testing.Alarms;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs handlers that overflow the stack or exhaust the memory of an application node, which a supervisor restarts.</summary>
public sealed class ApplicationCrashTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>The number of lost nodes after which the leader rejects the work that they ran.</summary>
    const int MostCrashes = 4;

    const long HeapBytes = 192 * 1024 * 1024;

    SplitCluster _cluster = null!;
    NodeProcess _node = null!;

    IAlarm Fatal => _cluster.Client.Alarm("fatal");

    public async Task InitializeAsync()
    {
        _cluster = await SplitCluster.StartAsync(typeof(AlarmGrain).Assembly.Location, network: null, "--dead-letter-after", "10s");
        _node = _cluster.Add(heapBytes: HeapBytes);
    }

    public async Task DisposeAsync()
    {
        output.WriteLine(_cluster.Logs());
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_call_that_overflows_the_stack_is_rejected_after_four_crashes()
    {
        var (error, crashes) = await CallAsync(() => Fatal.Ring(long.MaxValue));
        Assert.Equal((ErrorCode.GrainFailed, MostCrashes), (error.Error, crashes));
        Assert.Contains("Ring of alarm/fatal", error.Message, StringComparison.Ordinal);
        await WarnsAsync("Ring of alarm/fatal");
    }

    [Fact]
    public async Task A_reminder_that_overflows_the_stack_becomes_a_dead_letter_after_four_crashes()
    {
        var (failure, crashes) = await RemindAsync(() => Fatal.Arm(seconds: 3, long.MaxValue));
        Assert.Equal(MostCrashes, crashes);
        Assert.Contains("Ring of alarm/fatal", failure, StringComparison.Ordinal);
        await WarnsAsync("Ring of alarm/fatal");
    }

    [LongFact(ApplicationNodeTests.Variable)]
    public async Task A_call_that_exhausts_the_memory_fails() => AssertBlamesMemory((await CallAsync(() => Fatal.Hoard(leaks: false))).Error.Message);

    [LongFact(ApplicationNodeTests.Variable)]
    public async Task A_call_that_leaks_all_memory_fails() => AssertBlamesMemory((await CallAsync(() => Fatal.Hoard(leaks: true))).Error.Message);

    [LongFact(ApplicationNodeTests.Variable)]
    public async Task A_reminder_that_exhausts_the_memory_becomes_a_dead_letter() =>
        AssertBlamesMemory((await RemindAsync(() => Fatal.ArmHoard(seconds: 3, leaks: false))).Failure);

    [LongFact(ApplicationNodeTests.Variable)]
    public async Task A_reminder_that_leaks_all_memory_becomes_a_dead_letter() =>
        AssertBlamesMemory((await RemindAsync(() => Fatal.ArmHoard(seconds: 3, leaks: true))).Failure);

    /// <summary>On a busy machine, too few reminders overlap to cause a crash.</summary>
    [LongFact(ApplicationNodeTests.Variable)]
    public async Task Reminders_that_exhaust_the_memory_only_together_all_finish()
    {
        await _cluster.AttachedAsync([_node]);
        var waiting = Enumerable.Range(0, 600).Select(number => _cluster.Client.Alarm($"holder {number}")).ToList();
        var due = DateTimeOffset.UtcNow.AddSeconds(15);
        await Parallel.ForEachAsync(waiting, async (alarm, _) => await alarm.ArmHold(due));
        var crashes = 0;
        await _cluster.EventuallyAsync(async () =>
        {
            if (!_node.IsRunning)
            {
                Assert.InRange(++crashes, 1, MostCrashes);
                _node.Start();
            }

            Assert.Empty((await _cluster.Client.DeadLetters.ListAsync()).Letters);
            while (waiting is [.., var last] && await HasRungAsync(last)) waiting.RemoveAt(waiting.Count - 1);
            return waiting.Count == 0 ? null : $"up to {waiting.Count} reminders are left after {crashes} crashes";
        });
        output.WriteLine($"{crashes} crashes");
        Assert.InRange(crashes, 1, MostCrashes);

        // The node must be restarted meanwhile, so a read cannot wait for it.
        static async Task<bool> HasRungAsync(IAlarm alarm)
        {
            var rings = 0L;
            await Record.ExceptionAsync(async () => rings = await alarm.Rings().WaitAsync(TimeSpan.FromSeconds(1)));
            return rings == 1;
        }
    }

    /// <summary>The handler gets the exception, unless another thread gets one first and ends the process.</summary>
    static void AssertBlamesMemory(string failure) => Assert.Matches("OutOfMemoryException|exhausted memory", failure);

    async Task<(RequestFailedException Error, int Crashes)> CallAsync(Func<Task> call)
    {
        await _cluster.AttachedAsync([_node]);
        var failure = Assert.ThrowsAnyAsync<RequestFailedException>(call);
        var crashes = await SuperviseAsync(() => Task.FromResult(failure.IsCompleted));
        output.WriteLine((await failure).Message);
        Assert.Empty((await _cluster.Client.DeadLetters.ListAsync()).Letters);
        return (await failure, crashes);
    }

    async Task<(string Failure, int Crashes)> RemindAsync(Func<Task> arm)
    {
        await _cluster.AttachedAsync([_node]);
        await arm();
        var crashes = await SuperviseAsync(async () => (await _cluster.Client.DeadLetters.ListAsync()).Letters.Count > 0);
        var letter = Assert.Single((await _cluster.Client.DeadLetters.ListAsync()).Letters);
        output.WriteLine(letter.Failure.Message);
        return (letter.Failure.Message, crashes);
    }

    /// <summary>Restarts the node until the fatal work has ended and other grains have done theirs, and returns the number of crashes.</summary>
    async Task<int> SuperviseAsync(Func<Task<bool>> hasEnded)
    {
        var crashes = 0;
        var during = RingInnocentsAsync("during");
        await RestartUntilAsync("the fatal work has not ended", hasEnded);
        var innocents = Task.WhenAll(during, RingInnocentsAsync("after"));
        await RestartUntilAsync("other grains do not run", () => Task.FromResult(innocents.IsCompleted));
        await innocents;
        output.WriteLine($"{crashes} crashes");
        await _cluster.AttachedAsync([_node]);
        await _cluster.AssertStorageUndisturbedAsync();
        return crashes;

        Task RestartUntilAsync(string problem, Func<Task<bool>> condition) => _cluster.EventuallyAsync(async () =>
        {
            if (!_node.IsRunning)
            {
                Assert.InRange(++crashes, 1, MostCrashes);
                _node.Start();
            }

            return await condition() ? null : $"{problem} after {crashes} crashes";
        });
    }

    Task RingInnocentsAsync(string prefix) => Task.WhenAll(Enumerable.Range(0, 8).Select(async number =>
    {
        var alarm = _cluster.Client.Alarm($"{prefix} {number}");
        await alarm.Arm(seconds: 3, depth: 1);
        Assert.Equal(1, await UntilAsync(alarm.Rings, rings => rings > 0));
    }));

    Task WarnsAsync(string text) => UntilAsync(_cluster.StorageHealthAsync, health => health.Contains(text, StringComparison.Ordinal));
}
