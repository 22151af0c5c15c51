using System.Collections.Concurrent;
using ActorCluster.Links;
using ActorCluster.Protocol;

namespace ActorCluster.Testing.Odometers;

/// <summary>
/// Reads odometers with many calls in flight while they rise. A read must return at least what any call had returned before it began, and at most
/// the number of writes that have begun. For a rising number, this checks linearizability without a history.
/// </summary>
sealed class OdometerLoad : IDisposable
{
    /// <summary>The calls that each reader has in flight, which is well above the number from which a caller confirms its own reads.</summary>
    public const int InFlight = 32;

    /// <summary>After this many reads, a caller whose condition has failed confirms its own reads again.</summary>
    public const int ReadsToResume = ReadVerifier.CallsAfterFailure * 3 / 2;

    const string Writer = "the writer";

    /// <summary>Most reads between two writes of an odometer can get a kept reply.</summary>
    static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(20);

    readonly Odometer[] _odometers = [.. Identities.Select(identity => new Odometer(identity))];
    readonly ConcurrentDictionary<string, int> _successes = new(StringComparer.Ordinal);
    readonly ConcurrentQueue<string> _wrong = new();
    readonly ConcurrentQueue<string> _failures = new();
    readonly List<string> _readers = [];
    readonly List<Task> _workers = [];
    volatile bool _isStopped;

    /// <summary>Reads an odometer. The number rises with each read, so that it can select a method.</summary>
    public delegate Task<int> Reader(string identity, int number);

    public static IReadOnlyList<string> Identities { get; } = [.. Enumerable.Range(0, 11).Select(number => $"odometer-{number}")];

    public string Summary => $"{string.Join(", ", _successes.Select(calls => $"{calls.Value} calls of {calls.Key}"))}; {_failures.Count} failed";

    /// <summary>Returns a reader that takes turns with the methods that read.</summary>
    public static Reader ReaderOf(IGrainCaller caller) => (identity, number) => (number % 4) switch
    {
        0 => caller.Odometer(identity).ReadInTurn(),
        1 => caller.Odometer(identity).ReadInOrder(),
        _ => caller.Odometer(identity).Read(),
    };

    /// <summary>Advances every odometer at least once.</summary>
    public Task AdvanceAllAsync(IGrainCaller caller) =>
        Task.WhenAll(_odometers.Select(odometer => UntilAsync(() => AdvanceAsync(caller, odometer), DescribeFailures)));

    /// <summary>Makes a number of reads with <see cref="InFlight"/> workers. The first read of each has been made when this method returns.</summary>
    public Task ReadAsync(string name, Reader reader, int reads) => Task.WhenAll(Enumerable.Range(0, InFlight).Select(async worker =>
    {
        for (var number = worker; number < reads; number += InFlight) await ReadOnceAsync(name, reader, number);
    }));

    /// <summary>Advances one odometer after the other until the load stops.</summary>
    public void StartWriter(IGrainCaller caller) =>
        Start(Writer, workers: 1, WriteInterval, number => AdvanceAsync(caller, _odometers[number % _odometers.Length]));

    /// <summary>Reads until the load stops. Each worker makes at most one call per interval, if one is given.</summary>
    public void StartReader(string name, Reader reader, int workers = InFlight, TimeSpan? interval = null)
    {
        _readers.Add(name);
        Start(name, workers, interval, number => ReadOnceAsync(name, reader, number));
    }

    /// <summary>Waits until the writer has advanced every odometer again.</summary>
    public Task WaitForWritesAsync() => WaitForAsync(Writer, _odometers.Length + 1);

    /// <summary>Waits until a number of further calls of every started reader have succeeded.</summary>
    public Task WaitForReadsAsync(int reads) => Task.WhenAll(_readers.Select(name => WaitForAsync(name, reads)));

    public void AssertNoWrongRead() =>
        Assert.True(_wrong.IsEmpty, $"{_wrong.Count} calls returned a wrong value:\n{string.Join('\n', _wrong.DistinctBy(Source).Take(10))}");

    public void AssertNoFailure() => Assert.True(_failures.IsEmpty, DescribeFailures());

    /// <summary>Waits for the calls in flight, and checks all values.</summary>
    public async Task StopAsync()
    {
        _isStopped = true;
        await Task.WhenAll(_workers);
        AssertNoWrongRead();
    }

    /// <summary>After a failed test, the calls in flight end when their callers are disposed.</summary>
    public void Dispose() => _isStopped = true;

    static string Source(string problem) => problem[..problem.IndexOf(':', StringComparison.Ordinal)];

    string DescribeFailures() => $"{_failures.Count} calls failed:\n{string.Join('\n', _failures.TakeLast(10))}";

    Task WaitForAsync(string name, int calls)
    {
        var goal = _successes[name] + calls;
        return UntilAsync(
            () =>
            {
                AssertNoWrongRead();
                foreach (var worker in _workers.Where(worker => worker.IsFaulted)) worker.GetAwaiter().GetResult();
                return _successes[name] >= goal;
            },
            () => $"Only {_successes[name]} of {goal} calls of {name} have succeeded. {DescribeFailures()}");
    }

    void Start(string name, int workers, TimeSpan? interval, Func<int, Task<bool>> call)
    {
        _successes.TryAdd(name, 0);
        _workers.AddRange(Enumerable.Range(0, workers).Select(worker => Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(interval ?? WriteInterval);
            for (var number = worker; !_isStopped; number++)
            {
                // A call that fails immediately must not make its worker spin.
                if (!await call(number) || interval is not null) await timer.WaitForNextTickAsync();
            }
        })));
    }

    Task<bool> AdvanceAsync(IGrainCaller caller, Odometer odometer)
    {
        odometer.BeginWrite();
        return CheckAsync(Writer, odometer, odometer.Returned + 1, () => caller.Odometer(odometer.Identity).Advance());
    }

    Task<bool> ReadOnceAsync(string name, Reader reader, int number)
    {
        var odometer = _odometers[number % _odometers.Length];
        return CheckAsync(name, odometer, odometer.Returned, () => reader(odometer.Identity, number));
    }

    /// <summary>Makes a call that must return at least a value, and returns whether it has succeeded.</summary>
    async Task<bool> CheckAsync(string name, Odometer odometer, int least, Func<Task<int>> call)
    {
        try
        {
            var value = await call();
            var most = odometer.Writes;
            if (value < least || value > most) _wrong.Enqueue($"{name}: {odometer.Identity} returned {value}; expected {least} to {most}");
            odometer.Return(value);
            _successes.AddOrUpdate(name, 1, static (_, count) => count + 1);
            return true;
        }
        catch (Exception e) when (e is RequestFailedException or HttpRequestException)
        {
            _failures.Enqueue($"{name}: {e.Message}");
            return false;
        }
    }

    sealed class Odometer(string identity)
    {
        readonly Lock _gate = new();
        volatile int _returned;
        int _writes;

        public string Identity => identity;

        /// <summary>Gets the highest value that a call has returned.</summary>
        public int Returned => _returned;

        /// <summary>Gets the number of writes that have begun.</summary>
        public int Writes => Volatile.Read(ref _writes);

        public void BeginWrite() => Interlocked.Increment(ref _writes);

        public void Return(int value)
        {
            lock (_gate) _returned = Math.Max(_returned, value);
        }
    }
}
