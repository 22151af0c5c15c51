using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>The diagnostics for members that do not survive serialization. A warning is for a member that fails at run time.</summary>
static class RoundTripRules
{
    public static readonly DiagnosticDescriptor NotSerializable = Rule(
        "ACTOR010", DiagnosticSeverity.Error, "A value cannot be serialized", "'{0}' cannot be serialized: {1}");

    public static readonly DiagnosticDescriptor NotStored = Rule(
        "ACTOR011", DiagnosticSeverity.Warning, "A member is not stored", "'{0}' is not stored: {1}");

    public static readonly DiagnosticDescriptor Cache = Rule(
        "ACTOR012", DiagnosticSeverity.Error, "A field is excluded because of its property",
        "'{0}' is not stored, because {1}. Add [JsonIgnore] to the field to confirm this, or [JsonInclude] to store it.");

    public static readonly DiagnosticDescriptor GeneratedOnRead = Rule(
        Cache.Id, DiagnosticSeverity.Error, "A getter generates a value that can be lost",
        "'{0}' can have another value in each call, because {1}, and not every read is stored. Give it its value in an initializer or a grain "
        + "method, or add [JsonIgnore] to the field if the value may change.");

    public static readonly DiagnosticDescriptor Untyped = Rule(
        "ACTOR013", DiagnosticSeverity.Info, "A member is declared as object",
        "'{0}' is declared as {1}, so it accepts only JSON elements, well-known scalars and simple collections of them. "
        + "Declare a more specific type.");

    public static readonly DiagnosticDescriptor CollectionMember = Rule(
        "ACTOR014", DiagnosticSeverity.Error, "A member of a collection class is not stored",
        "'{0}' is not stored, because only the elements of a collection are. Use a class that contains the collection, or add [JsonIgnore].");

    static DiagnosticDescriptor Rule(string id, DiagnosticSeverity severity, string title, string text) =>
        new(id, title, text, "ActorCluster", severity, isEnabledByDefault: true);
}
