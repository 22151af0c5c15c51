using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace ActorCluster.Raft;

/// <summary>
/// Asserts the invariants that the cluster's guarantees depend on. They are checked in Release builds too: a violation stops the group or the node
/// with an error before it acknowledges anything.
/// </summary>
static class Invariant
{
    public static void Check(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantMessage message,
        [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition) Fail(expression, message.ToStringAndClear());
    }

    public static void Check(
        [DoesNotReturnIf(false)] bool condition,
        string message,
        [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition) Fail(expression, message);
    }

    /// <summary>Throws for a code path that is unreachable while the invariants hold.</summary>
    [DoesNotReturn]
    public static void Fail(string expression, string message) =>
        throw new InvariantViolationException($"{message} (broken: {expression})");
}

/// <summary>The exception that is thrown when an invariant of the cluster is violated in this process. Code must not catch it and continue.</summary>
public sealed class InvariantViolationException(string message) : Exception(message);

/// <summary>An interpolated string handler that formats its message only if the checked condition is false.</summary>
[InterpolatedStringHandler]
ref struct InvariantMessage
{
    DefaultInterpolatedStringHandler _inner;

    public InvariantMessage(int literalLength, int formattedCount, bool condition, out bool shouldAppend)
    {
        shouldAppend = !condition;
        _inner = condition ? default : new DefaultInterpolatedStringHandler(literalLength, formattedCount);
    }

    public void AppendLiteral(string value) => _inner.AppendLiteral(value);

    public void AppendFormatted<T>(T value) => _inner.AppendFormatted(value);

    public string ToStringAndClear() => _inner.ToStringAndClear();
}
