namespace ActorCluster.Generator.Services;

/// <summary>Describes a service in a .proto file and the C# classes of its messages, with everything needed to generate its grain.</summary>
/// <param name="Namespace">The namespace of the generated classes, or empty for the global namespace.</param>
/// <param name="Name">The name, such as <c>Cart</c>.</param>
/// <param name="FullName">The full name, such as <c>shop.Cart</c>.</param>
/// <param name="IsPublic">Whether the message classes are public.</param>
/// <param name="IsDeprecated">Whether the file marks the service as deprecated.</param>
/// <param name="Comment">The service's comment in the file.</param>
/// <param name="IsHosted">Whether this project can host grains as well as call them.</param>
/// <param name="Methods">The service's methods.</param>
/// <param name="Problems">The errors that must be fixed. No code is generated for a service that has any.</param>
sealed record Service(
    string Namespace,
    string Name,
    string FullName,
    bool IsPublic,
    bool IsDeprecated,
    string Comment,
    bool IsHosted,
    Items<ServiceMethod> Methods,
    Items<Problem> Problems)
{
    /// <summary>Gets whether a referenced project has the code for callers, so that only the base class is generated.</summary>
    public bool IsReferenced { get; init; }

    public string Kind => Name.ToLowerInvariant();
}

/// <summary>Describes a method of a service.</summary>
/// <param name="Name">The name in C#.</param>
/// <param name="WireName">The name that calls use, such as <c>/shop.Cart/Add</c>.</param>
/// <param name="Message">The class of the request message.</param>
/// <param name="Reply">The class of the reply message.</param>
/// <param name="IsReadOnly">Whether the file declares that the method has no side effects.</param>
/// <param name="IsDeprecated">Whether the file marks the method as deprecated.</param>
/// <param name="Comment">The method's comment in the file.</param>
sealed record ServiceMethod(string Name, string WireName, string Message, string Reply, bool IsReadOnly, bool IsDeprecated, string Comment)
{
    /// <summary>The empty message, which the generated C# signatures omit.</summary>
    public const string Empty = "global::Google.Protobuf.WellKnownTypes.Empty";

    public bool TakesNothing => Message == Empty;

    public bool ReturnsNothing => Reply == Empty;
}
