namespace Application;

/// <summary>One trace that an operation left in the cluster.</summary>
/// <param name="Name">The method that left it, or the state property that holds it.</param>
/// <param name="Operation">The operation's identifier, which is unique among all clients.</param>
/// <param name="Count">The argument as the handler received it.</param>
public sealed record Effect(string Name, long Operation, int Count);

/// <summary>The reply to an operation.</summary>
/// <param name="Effects">The names of all effects that the operation has committed to, including those of its sends and reminders.</param>
/// <param name="Version">For a deposit, the version of the application that handled it.</param>
/// <param name="Position">For a deposit, its position among the deposits of its account.</param>
public sealed record Receipt(string[] Effects, int Version = 0, int Position = 0);

/// <summary>What a client observed of one operation. It has either a receipt or an error.</summary>
public sealed record Attempt(
    long Operation, string Method, Receipt? Receipt, string? Error = null, bool IsNotExecuted = false, string? Code = null)
{
    /// <summary>Gets how long the client waited for the error.</summary>
    public TimeSpan FailedAfter { get; init; }
}

/// <summary>Derives the arguments of an operation from its identifier, so that every effect can be verified.</summary>
public static class Operations
{
    public const int Accounts = 199;

    /// <summary>Returns the count of an operation. It is never 0, the value of a lost argument.</summary>
    public static int CountOf(long operation) => 1 + (int)(operation % 7);

    public static string AccountOf(long operation) => $"account-{operation % Accounts}";

    /// <summary>Grains with the same identity share a partition, so a receiver needs another identity to be on another node.</summary>
    public static string LedgerOf(long operation) => $"ledger-{operation % Accounts}";

    /// <summary>Whether a deposit also sends, and sets a reminder for, the methods that version 2 changes incompatibly.</summary>
    public static bool IsCorrected(long operation) => operation % 40 == 0;

    /// <summary>Each correction has its own receiver, because a failing message delays later messages between the same two grains.</summary>
    public static string CorrectionOf(long operation) => $"correction-{operation}";
}
