using Wasmtime;

namespace EdgeAgent.Wasm;

public enum FunctionFault
{
    /// <summary>The agent cannot run the module.</summary>
    Unusable,

    /// <summary>A route points to the function, but it is not deployed on this node.</summary>
    Missing,

    /// <summary>The function's quota is exhausted.</summary>
    OverQuota,

    /// <summary>The function failed too often and its circuit breaker is open.</summary>
    Resting,

    /// <summary>All of the function's instances were busy with other requests.</summary>
    Busy,

    /// <summary>The function was aborted by a trap or by exceeding its memory limit.</summary>
    Trapped,

    /// <summary>The function exceeded its time limit.</summary>
    TimedOut,

    /// <summary>The function's output is not a valid HTTP response.</summary>
    BadAnswer,
}

public static class WasmtimeErrors
{
    /// <summary>Returns the cause of the error in one line, omitting the lines that give its location in the module.</summary>
    public static string Reason(this WasmtimeException error) =>
        error is TrapException trap ? trap.Type.ToString() : error.Message.TrimEnd().Split('\n')[^1].Trim();
}

/// <summary>The exception that is thrown when a function does not produce a response.</summary>
public sealed class FunctionException(FunctionFault fault, string message, Exception? inner = null) : Exception(message, inner)
{
    public FunctionFault Fault => fault;

    /// <summary>The time to wait before retrying, or null if waiting would not help.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>Whether the function itself caused the fault.</summary>
    public bool IsFailure => fault is FunctionFault.Unusable or FunctionFault.Trapped or FunctionFault.TimedOut or FunctionFault.BadAnswer;
}
