namespace ActorCluster.Generator.Interfaces;

/// <summary>Describes a grain interface, with everything needed to generate its reference class.</summary>
/// <param name="Namespace">The namespace of the reference class, or empty for the global namespace.</param>
/// <param name="Name">The name without the I prefix, such as <c>Cart</c>.</param>
/// <param name="FullName">The full name, such as <c>Shop.ICart</c>.</param>
/// <param name="WireName">The full name that calls use.</param>
/// <param name="Kind">The kind of its grains.</param>
/// <param name="IsPublic">Whether the interface is public.</param>
/// <param name="NamesJson">Whether the interface has a <c>[GrainJson]</c> attribute, which specifies how its messages are serialized to JSON.</param>
/// <param name="Methods">The methods, including inherited ones.</param>
/// <param name="Problems">The errors that must be fixed. No code is generated for an interface that has any.</param>
sealed record GrainInterface(
    string Namespace, string Name, string FullName, string WireName, string Kind, bool IsPublic, bool NamesJson,
    Items<InterfaceMethod> Methods, Items<Problem> Problems)
{
    public string Type => $"global::{FullName}{TypeArguments}";

    public string ReferenceClass { get; init; } = "";

    public string ExtensionClass { get; init; } = "";

    public string FileName => $"{GeneratedNames.Unescaped(FullName)}{AritySuffix}.g.cs";

    /// <summary>The names of the type parameters, as C# source.</summary>
    public Items<string> TypeParameters { get; init; } = Array.Empty<string>().ToItems();

    /// <summary>The <c>where</c> clauses, each with a leading space.</summary>
    public string Constraints { get; init; } = "";

    public Restrictions Restrictions { get; init; } = Restrictions.None;

    public bool IsGeneric => TypeParameters.Count > 0;

    public string TypeArguments => IsGeneric ? $"<{string.Join(", ", TypeParameters)}>" : "";

    /// <summary>Distinguishes the generated names of interfaces that differ only in their number of type parameters.</summary>
    public string AritySuffix => IsGeneric ? $"_{TypeParameters.Count}" : "";
}

/// <summary>Describes a method of a grain interface.</summary>
/// <param name="Name">The method's name.</param>
/// <param name="WireName">The name that calls use.</param>
/// <param name="Returns">The return type, as C# source.</param>
/// <param name="Reply">The result type of the returned task, the item type of a stream, or empty if it has none.</param>
/// <param name="IsValueTask">Whether the method returns a <c>ValueTask</c> rather than a <c>Task</c>.</param>
/// <param name="IsReadOnly">Whether the method is declared read-only.</param>
/// <param name="Parameters">The parameters, excluding the cancellation token.</param>
/// <param name="Token">The name of the trailing cancellation token parameter, or empty if there is none.</param>
/// <param name="TokenIsOptional">Whether the cancellation token parameter is optional.</param>
/// <param name="DeclaredBy">The interface that declares the method, as C# source.</param>
sealed record InterfaceMethod(
    string Name, string WireName, string Returns, string Reply, bool IsValueTask, bool IsReadOnly,
    Items<InterfaceParameter> Parameters, string Token, bool TokenIsOptional, string DeclaredBy)
{
    /// <summary>Whether another method of the interface has the same name.</summary>
    public bool IsOverload { get; init; }

    /// <summary>Whether the method returns <c>IAsyncEnumerable&lt;T&gt;</c>.</summary>
    public bool IsStream { get; init; }

    public bool IsOneWay { get; init; }

    /// <summary>The methods of base interfaces that this one redeclares. A class can implement each of them separately.</summary>
    public Items<InterfaceMethod> Hidden { get; init; } = Items<InterfaceMethod>.None;

    /// <summary>The name by which the runtime finds the method's declaration.</summary>
    public string LookupName => IsOverload ? $"{Name}:{WireName}" : Name;

    /// <summary>The unique prefix of the members that are generated for the method.</summary>
    public string Prefix => LookupName.Replace(':', '_');
}

/// <summary>Describes a parameter of a grain interface method.</summary>
/// <param name="Type">The type, as C# source.</param>
/// <param name="Name">The name, as C# source.</param>
/// <param name="WireName">The name that calls use, as C# source.</param>
/// <param name="Declaration">The parameter as the reference class declares it, with its default value.</param>
sealed record InterfaceParameter(string Type, string Name, string WireName, string Declaration);
