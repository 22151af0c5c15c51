using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Alarms;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs handlers that overflow the stack or exhaust the memory of an application node, which a supervisor restarts.</summary>
public sealed class ApplicationCrashTests(ApplicationCrashTests.Storage storage, ITestOutputHelper output)
    : IClassFixture<ApplicationCrashTests.Storage>, IAsyncLifetime
{
    /// <summary>The number of lost nodes after which the leader rejects the work that they ran.</summary>
    const int MostCrashes = 4;

    const int Innocents = 8;
    const long HeapBytes = 192 * 1024 * 1024;

    /// <summary>
    /// The number of other grains whose reminders are due while the memory runs out. A crash interrupts them too, and they then run one at a time,
    /// up to five seconds apart.
    /// </summary>
    static readonly int BesideHoard = Environment.GetEnvironmentVariable(ApplicationNodeTests.Variable) is null ? 2 : Innocents;

    readonly SplitCluster _cluster = storage.Cluster;

    /// <summary>The suffix of this test's grains, because the leaders remember the crashes of the earlier tests.</summary>
    readonly int _number = storage.NextNumber();

    NodeProcess _node = null!;
    HashSet<string> _earlierLetters = [];

    IAlarm Fatal => _cluster.Client.Alarm($"fatal{_number}");

    public async Task InitializeAsync()
    {
        _node = _cluster.Add(heapBytes: HeapBytes);
        _earlierLetters = [.. (await NewLettersAsync()).Select(letter => letter.Id)];
    }

    public Task DisposeAsync()
    {
        output.WriteLine(string.Join("\n\n", _cluster.Storage.Append(_node).Select(node => node.Log())));
        _node.Kill();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task A_call_that_overflows_the_stack_is_rejected_after_four_crashes()
    {
        var (error, crashes) = await CallAsync(() => Fatal.Ring(long.MaxValue));
        Assert.Equal((ErrorCode.GrainFailed, MostCrashes), (error.Error, crashes));
        Assert.Contains($"Ring of alarm/fatal{_number}", error.Message, StringComparison.Ordinal);
        await WarnsAsync($"Ring of alarm/fatal{_number}");
    }

    [Fact]
    public async Task A_reminder_that_overflows_the_stack_becomes_a_dead_letter_after_four_crashes()
    {
        var (failure, crashes) = await RemindAsync(() => Fatal.Arm(seconds: 3, long.MaxValue));
        Assert.Equal(MostCrashes, crashes);
        Assert.Contains($"Ring of alarm/fatal{_number}", failure, StringComparison.Ordinal);
        await WarnsAsync($"Ring of alarm/fatal{_number}");
    }

    [Fact]
    public async Task A_call_that_exhausts_the_memory_fails() => AssertBlamesMemory((await CallAsync(() => Fatal.Hoard(leaks: false))).Error.Message);

    [Fact]
    public async Task A_call_that_leaks_all_memory_fails() => AssertBlamesMemory((await CallAsync(() => Fatal.Hoard(leaks: true))).Error.Message);

    [Fact]
    public async Task A_reminder_that_exhausts_the_memory_becomes_a_dead_letter() =>
        AssertBlamesMemory((await RemindAsync(() => Fatal.ArmHoard(seconds: 3, leaks: false), BesideHoard)).Failure);

    [Fact]
    public async Task A_reminder_that_leaks_all_memory_becomes_a_dead_letter() =>
        AssertBlamesMemory((await RemindAsync(() => Fatal.ArmHoard(seconds: 3, leaks: true), BesideHoard)).Failure);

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
            RestartIfCrashed(ref crashes);
            Assert.Empty(await NewLettersAsync());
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
        Assert.Empty(await NewLettersAsync());
        return (await failure, crashes);
    }

    async Task<(string Failure, int Crashes)> RemindAsync(Func<Task> arm, int concurrent = Innocents)
    {
        await _cluster.AttachedAsync([_node]);
        await arm();
        var crashes = await SuperviseAsync(async () => (await NewLettersAsync()).Count > 0, concurrent);
        var letter = Assert.Single(await NewLettersAsync());
        output.WriteLine(letter.Failure.Message);
        return (letter.Failure.Message, crashes);
    }

    /// <summary>Restarts the node until the fatal work has ended and other grains have done theirs, and returns the number of crashes.</summary>
    async Task<int> SuperviseAsync(Func<Task<bool>> hasEnded, int concurrent = Innocents)
    {
        var crashes = 0;
        var during = RingInnocentsAsync("during", concurrent);
        await RestartUntilAsync("the fatal work has not ended", hasEnded);
        var innocents = Task.WhenAll(during, RingInnocentsAsync("after", Innocents));
        await RestartUntilAsync("other grains do not run", () => Task.FromResult(innocents.IsCompleted));
        await innocents;
        output.WriteLine($"{crashes} crashes");
        await _cluster.AttachedAsync([_node]);
        await _cluster.AssertStorageUndisturbedAsync();
        return crashes;

        Task RestartUntilAsync(string problem, Func<Task<bool>> condition) => _cluster.EventuallyAsync(async () =>
        {
            RestartIfCrashed(ref crashes);
            return await condition() ? null : $"{problem} after {crashes} crashes";
        });
    }

    void RestartIfCrashed(ref int crashes)
    {
        if (_node.IsRunning) return;
        Assert.InRange(++crashes, 1, MostCrashes);
        _node.Start();
    }

    Task RingInnocentsAsync(string prefix, int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
    {
        var alarm = _cluster.Client.Alarm($"{prefix} {_number}.{number}");
        await alarm.Arm(seconds: 3, depth: 1);

        // This wait spans all crashes and restarts, so it needs the cluster's limit.
        await _cluster.EventuallyAsync(async () => await alarm.Rings() > 0 ? null : $"the reminder of {prefix} {number} has not run");
        Assert.Equal(1, await alarm.Rings());
    }));

    Task WarnsAsync(string text) => UntilAsync(_cluster.StorageHealthAsync, health => health.Contains(text, StringComparison.Ordinal));

    async Task<List<DeadLetter>> NewLettersAsync() =>
        [.. (await _cluster.Client.DeadLetters.ListAsync()).Letters.Where(letter => !_earlierLetters.Contains(letter.Id))];

    /// <summary>The storage nodes of all tests, whose start takes longer than most of the tests.</summary>
    public sealed class Storage : IAsyncLifetime
    {
        int _tests;

        internal SplitCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() =>
            Cluster = await SplitCluster.StartAsync(typeof(AlarmGrain).Assembly.Location, network: null, "--dead-letter-after", "5s");

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }

        internal int NextNumber() => ++_tests;
    }
}
