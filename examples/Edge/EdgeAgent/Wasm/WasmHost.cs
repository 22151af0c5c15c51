using System.Diagnostics;
using Wasmtime;

namespace EdgeAgent.Wasm;

/// <summary>
/// Compiles and runs functions in a WASI sandbox: they have no files, no network and only the configured environment variables, and they cannot
/// block. They call other services through the agent. A dedicated thread enforces time limits, because functions may occupy all other threads.
/// </summary>
public sealed class WasmHost : IDisposable
{
    const int NotSupported = 58;
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    readonly (string, string)[] _environment;
    readonly HttpFetch _fetch;
    readonly Linker _linker;
    readonly Thread _clock;
    readonly long _began = Stopwatch.GetTimestamp();
    long _counted;
    volatile bool _isDisposed;

    /// <param name="environment">The environment variables that functions see, or null for none.</param>
    /// <param name="fetch">Makes outbound requests for functions, or null to allow none.</param>
    public WasmHost(IReadOnlyDictionary<string, string>? environment = null, HttpFetch? fetch = null)
    {
        _fetch = fetch ?? new HttpFetch([], mostBytes: 1);
        _environment = [.. (environment ?? new Dictionary<string, string>()).Select(v => (v.Key, v.Value))];
        // A thread blocked in a wait instruction or in poll_oneoff would not notice that it has timed out, so both are disabled.
        Engine = new Engine(new Config().WithEpochInterruption(true).WithWasmThreads(false));
        _linker = new Linker(Engine) { AllowShadowing = true };
        _linker.DefineWasi();
        _linker.DefineFunction("wasi_snapshot_preview1", "poll_oneoff", (int _, int _, int _, int _) => NotSupported);
        _linker.DefineFunction<int, int, long>("edge", "http_fetch", (caller, at, length) =>
            ((FunctionInstance)caller.GetData()!).Fetch(_fetch, at, length));
        _clock = new Thread(CountTime) { IsBackground = true, Name = "function time" };
        _clock.Start();
    }

    public Engine Engine { get; }

    /// <summary>Creates the Wasmtime store for one instance.</summary>
    public Store CreateStore(FunctionInstance instance)
    {
        var store = new Store(Engine, instance);
        store.SetWasiConfiguration(new WasiConfiguration().WithEnvironmentVariables(_environment));
        return store;
    }

    public Instance Instantiate(Store store, Module module) => _linker.Instantiate(store, module);

    /// <summary>
    /// Lets the store's code run for at least the given time from now. On a busy machine, the epoch clock may lag and then catch up all at once.
    /// </summary>
    public void Limit(Store store, TimeSpan time) =>
        store.SetEpochDeadline((ulong)((long)Math.Ceiling(time / Tick) + 1 + Ticks - Volatile.Read(ref _counted)));

    public void Dispose()
    {
        _isDisposed = true;
        _clock.Join();
        _linker.Dispose();
        _fetch.Dispose();
        Engine.Dispose();
    }

    long Ticks => (long)(Stopwatch.GetElapsedTime(_began) / Tick);

    void CountTime()
    {
        while (!_isDisposed)
        {
            Thread.Sleep(Tick);
            for (var now = Ticks; _counted < now; Volatile.Write(ref _counted, _counted + 1)) Engine.IncrementEpoch();
        }
    }
}
