using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Collects which variables change while an attempt or a validator runs. The lock of its <see cref="CapturedData"/> guards it.</summary>
/// <param name="owner">The data of the execution.</param>
/// <param name="operation">The step or the call, or null for a validator.</param>
sealed class CaptureWatch(CapturedData owner, Operation? operation)
{
    public CapturedData Owner => owner;

    public Operation? Operation => operation;

    public bool Discards => operation?.Body?.Options.DiscardsChanges != false;

    /// <summary>Gets the variables that are compared.</summary>
    public List<CapturedValue> Values { get; } = [];

    /// <summary>Gets the names of the changed variables.</summary>
    public SortedSet<string> Changed => field ??= new(StringComparer.Ordinal);

    /// <summary>Gets or sets whether the code can reach a service of the workflow.</summary>
    public bool HasServices { get; set; }

    /// <summary>Gets why the code must not run, or null.</summary>
    public string? Obstacle { get; private set; }

    public static string Quote(IEnumerable<string> variables) => $"'{string.Join("' and '", variables)}'";

    /// <summary>Notes a variable that cannot be compared. Code that discards its changes may have one, which then counts as changed.</summary>
    public void Reject(Variable variable, Type type)
    {
        if (Discards) Changed.Add(variable.Name);
        else Obstacle ??= $"the {operation} can reach '{variable.Name}', whose {TypeNames.Display(type)} is neither serializable data nor a "
            + "service, so a replay would lack its changes. Create it inside the step, inject it, or keep it in a [NonSerialized] field";
    }
}

/// <summary>A variable and its last fingerprint, which all attempts that have captured it share.</summary>
sealed class CapturedValue(Variable variable, Fingerprint first)
{
    public Variable Variable => variable;

    public Fingerprint Last { get; set; } = first;

    /// <summary>Gets the watches that have it, each with its own index of the variable.</summary>
    public List<(CaptureWatch Watch, int Index)> Watches { get; } = [];
}
