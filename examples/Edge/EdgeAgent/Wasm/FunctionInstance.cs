using System.Diagnostics;
using Edge.Contracts;
using Wasmtime;

namespace EdgeAgent.Wasm;

/// <summary>An instance of a function with its own memory. It handles one request at a time.</summary>
public sealed class FunctionInstance : IDisposable
{
    const int PageBytes = 65_536;
    const int MostTableElements = 100_000;

    readonly WasmHost _host;
    readonly Store _store;
    readonly Memory _memory;
    readonly Func<int, int> _allocate;
    readonly Func<int, int, long> _answer;
    readonly TimeSpan _limit;
    long _began;
    TimeSpan _waited;

    /// <exception cref="FunctionException">The module cannot run on this agent.</exception>
    public FunctionInstance(WasmHost host, Module module, FunctionVersion version)
        : this(host, module, version.Entrypoint, version.MemoryPages, version.MaxExecutionMs)
    {
    }

    /// <inheritdoc cref="FunctionInstance(WasmHost, Module, FunctionVersion)"/>
    public FunctionInstance(WasmHost host, Module module, string entrypoint, int memoryPages, int mostMilliseconds)
    {
        (_host, _limit) = (host, TimeSpan.FromMilliseconds(mostMilliseconds));
        _store = host.CreateStore(this);
        try
        {
            _store.SetLimits(memorySize: (long)memoryPages * PageBytes, tableElements: MostTableElements, instances: 1, tables: 10, memories: 1);
            _host.Limit(_store, _limit);
            var instance = host.Instantiate(_store, module);
            _memory = instance.GetMemory("memory") ?? throw Lacks("a memory named memory");
            _allocate = instance.GetFunction<int, int>("alloc") ?? throw Lacks("a function alloc(i32) -> i32");
            _answer = instance.GetFunction<int, int, long>(entrypoint) ?? throw Lacks($"a function {entrypoint}(i32, i32) -> i64");
            instance.GetAction("_initialize")?.Invoke();
        }
        catch (WasmtimeException e)
        {
            _store.Dispose();
            throw new FunctionException(FunctionFault.Unusable, $"the module cannot start: {e.Reason()}", e);
        }
        catch (FunctionException)
        {
            _store.Dispose();
            throw;
        }
    }

    public long MemoryBytes => _memory.GetLength();

    /// <summary>The duration of the last call, excluding time spent waiting for other services.</summary>
    public TimeSpan Ran { get; private set; }

    /// <exception cref="FunctionException">The function did not produce a response. The instance must not be reused.</exception>
    public FunctionAnswer Call(ReadOnlySpan<byte> request)
    {
        (_began, _waited) = (Stopwatch.GetTimestamp(), TimeSpan.Zero);
        try
        {
            _host.Limit(_store, _limit);
            var at = _allocate(request.Length);
            request.CopyTo(Span((uint)at, (uint)request.Length));
            var answer = (ulong)_answer(at, request.Length);
            return FunctionAnswer.Parse(Span((uint)(answer >> 32), (uint)answer).ToArray());
        }
        catch (WasmtimeException e) when (Stopwatch.GetElapsedTime(_began) >= _limit)
        {
            throw new FunctionException(FunctionFault.TimedOut, $"the function took longer than {_limit.TotalMilliseconds} ms", e);
        }
        catch (WasmtimeException e)
        {
            throw new FunctionException(FunctionFault.Trapped, $"the function failed: {e.Reason()}", e);
        }
        finally
        {
            Ran = Stopwatch.GetElapsedTime(_began) - _waited;
        }
    }

    /// <summary>
    /// Calls another service on the function's behalf and copies the response into memory obtained from the function's <c>alloc</c>.
    /// </summary>
    public long Fetch(HttpFetch fetch, int at, int length)
    {
        var (began, left) = (Stopwatch.GetTimestamp(), _limit - Stopwatch.GetElapsedTime(_began));
        var answer = fetch.Answer(Span((uint)at, (uint)length), left > TimeSpan.Zero ? left : TimeSpan.Zero);
        _waited += Stopwatch.GetElapsedTime(began);
        var place = (uint)_allocate(answer.Length);
        answer.CopyTo(Span(place, (uint)answer.Length));
        return ((long)place << 32) | (uint)answer.Length;
    }

    public void Dispose() => _store.Dispose();

    Span<byte> Span(uint at, uint length) =>
        at + (long)length <= _memory.GetLength()
            ? _memory.GetSpan(at, (int)length)
            : throw new FunctionException(FunctionFault.BadAnswer, $"the function returned {length} bytes at {at}, which is outside its memory");

    static FunctionException Lacks(string what) => new(FunctionFault.Unusable, $"the module does not export {what}");
}
