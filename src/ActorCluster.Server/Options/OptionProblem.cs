using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>A setting that is missing or invalid.</summary>
/// <param name="Field">The name of the setting in <see cref="ActorClusterOptions"/>.</param>
/// <param name="Value">The specified value, or null if there was none.</param>
/// <param name="Allowed">A human-readable description of the valid values.</param>
public sealed record OptionProblem(string Field, string? Value, string Allowed)
{
    /// <summary>Gets the setting's name on the command line, if it has one.</summary>
    public string? Option => ActorClusterSettings.Find(Field)?.Option;

    /// <inheritdoc/>
    public override string ToString() => Describe(Option is { } option ? $"{Field} ({option})" : Field);

    /// <summary>Describes the problem with the name by which the user specifies the setting.</summary>
    internal string Describe(string name)
    {
        if (string.IsNullOrEmpty(Value)) return $"{name} is missing; expected {Allowed}";
        return Redaction.MayBeSecret(Field, Value)
            ? $"{name} does not name an existing file; expected the path of a file. The value is not shown, because it may be the secret itself"
            : $"{name} is \"{Printable.Of(Redaction.WithoutUserInfo(Value))}\"; expected {Allowed}";
    }
}

/// <summary>The exception that is thrown when a node's settings are invalid. It lists all problems; nothing has been started.</summary>
public sealed class ActorClusterOptionsException : Exception
{
    /// <summary>Creates an exception whose message lists all problems.</summary>
    public ActorClusterOptionsException(IReadOnlyList<OptionProblem> problems) : this(problems, problem => problem.ToString(), null)
    {
    }

    internal ActorClusterOptionsException(IReadOnlyList<OptionProblem> problems, Func<OptionProblem, string> describe, string? advice)
        : base($"{problems.Count} setting(s) missing or invalid:{string.Concat(problems.Select(p => Environment.NewLine + "  " + describe(p)))}"
            + (advice is null ? "" : Environment.NewLine + advice)) => Problems = problems;

    /// <summary>Gets the settings that are missing or invalid.</summary>
    public IReadOnlyList<OptionProblem> Problems { get; }
}
