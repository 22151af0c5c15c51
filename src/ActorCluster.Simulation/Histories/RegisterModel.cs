using System.Globalization;

namespace ActorCluster.Simulation.Histories;

/// <summary>
/// The sequential specification of one key: a register that can be absent, set, removed, added to, and compared and set.
/// </summary>
static class RegisterModel
{
    const char Arrow = '→';

    /// <summary>Encodes the argument of a CompareAndSet.</summary>
    /// <param name="expected">The expected value, or null if the key is expected to be absent.</param>
    /// <param name="value">The new value.</param>
    public static string Exchange(string? expected, string value) => $"{expected}{Arrow}{value}";

    /// <summary>Decodes an argument from <see cref="Exchange"/>. Values must not be empty.</summary>
    public static (string? Expected, string Value) ReadExchange(string argument)
    {
        var at = argument.IndexOf(Arrow, StringComparison.Ordinal);
        return (at == 0 ? null : argument[..at], argument[(at + 1)..]);
    }

    /// <summary>
    /// Applies an operation to a value, where null means absent. Returns false if the operation's outcome was Ok but it could not have produced its
    /// recorded result.
    /// </summary>
    public static bool TryApply(Operation operation, string? value, out string? after)
    {
        var known = operation.Outcome == OperationOutcome.Ok;
        switch (operation.Kind)
        {
            case OperationKind.Put:
                after = operation.Argument;
                return true;
            case OperationKind.Get:
                after = value;
                return !known || operation.Result == value;
            case OperationKind.Delete:
                after = null;
                return !known || operation.Result is null || (operation.Result == "true") == value is not null;
            case OperationKind.Add:
                var sum = Number(value) + Number(operation.Argument);
                after = sum.ToString(CultureInfo.InvariantCulture);
                return !known || operation.Result is null || operation.Result == after;
            case OperationKind.CompareAndSet:
                var (expected, next) = ReadExchange(operation.Argument!);
                after = value == expected ? next : value;
                return !known || (operation.Result == "true") == (value == expected);
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation.Kind, "unknown operation kind");
        }
    }

    static long Number(string? value) => value is null ? 0 : long.Parse(value, CultureInfo.InvariantCulture);
}
