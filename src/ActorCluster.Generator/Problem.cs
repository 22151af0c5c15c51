using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator;

/// <summary>A problem that the developer must fix, with its location.</summary>
/// <param name="Rule">The rule that was violated.</param>
/// <param name="Arguments">The arguments for the rule's message.</param>
/// <param name="File">The source file, or null if the location is unknown.</param>
/// <param name="Span">The location as a character span.</param>
/// <param name="Lines">The location as a line span.</param>
sealed record Problem(
    DiagnosticDescriptor Rule, Items<string> Arguments, string? File = null, TextSpan Span = default, LinePositionSpan Lines = default)
{
    /// <summary>Creates a problem at the declaration of a symbol.</summary>
    public static Problem At(ISymbol symbol, DiagnosticDescriptor rule, params string[] arguments)
    {
        // An inherited member can come from another assembly.
        if (symbol.Locations.FirstOrDefault(l => l.IsInSource) is not { } location) return new(rule, arguments.ToItems());
        var place = location.GetLineSpan();
        return new(rule, arguments.ToItems(), place.Path, location.SourceSpan, place.Span);
    }

    public Diagnostic ToDiagnostic() =>
        Diagnostic.Create(Rule, File is null ? Location.None : Location.Create(File, Span, Lines), [.. Arguments.Cast<object>()]);
}

/// <summary>The diagnostics for the services and interfaces of typed grains.</summary>
static class Rules
{
    public static readonly DiagnosticDescriptor Streams = Error(
        "ACTOR001", "A grain method cannot stream",
        "{0} is a streaming method, but a grain replies once to each message: remove \"stream\", or, if the service is not meant for a grain, "
            + "also generate gRPC code for it (GrpcServices)");

    public static readonly DiagnosticDescriptor UnknownMessage = Error(
        "ACTOR002", "A message has no C# class",
        "{0} uses {1}, which has no C# class in this project: add its .proto file to the project's Protobuf items, "
            + "or reference the project that contains it");

    public static readonly DiagnosticDescriptor NameIsTaken = Error(
        "ACTOR003",
        "A method name conflicts with a member of the grain base class",
        "{0} cannot be a grain method, because every grain has a member {1}: rename the method");

    public static readonly DiagnosticDescriptor NotCallable = Error(
        "ACTOR004", "A member of a grain interface cannot be called remotely", "{0} cannot be called remotely: {1}");

    public static readonly DiagnosticDescriptor InvalidWireName = Error(
        "ACTOR005", "A wire name is not valid",
        "'{1}' is not a valid wire name for {0}: use a C# identifier, which only for an interface can include a namespace");

    public static readonly DiagnosticDescriptor MethodNameConflict = Error(
        "ACTOR006", "Two methods have the same wire name", "{0} and {1} both use the wire name '{2}': change the [WireName] or [WireAlias] of one");

    public static readonly DiagnosticDescriptor ParameterNameConflict = Error(
        "ACTOR007", "Two parameters have the same wire name",
        "{0} uses the wire name '{1}' for more than one parameter: change a [WireName], [WireAlias] or [WireRemoved]");

    public static readonly DiagnosticDescriptor InvalidAddedParameter = Error(
        "ACTOR008", "An added parameter is not compatible with earlier calls", "The parameter '{1}' of {0} has [WireAdded], so {2}");

    public static readonly DiagnosticDescriptor KindNotPinned = Error(
        "ACTOR009", "A renamed interface does not name its kind",
        "{0} has the alias '{1}', whose grains are stored under the kind '{2}': add [Grain(\"{2}\")] to keep their state");

    public static readonly DiagnosticDescriptor OneWayOnClass = Error(
        "ACTOR030", "[OneWay] is on the method of a class", "Callers cannot see [OneWay] on {0}: move it to the method of the grain interface");

    static DiagnosticDescriptor Error(string id, string title, string text) =>
        new(id, title, text, "ActorCluster", DiagnosticSeverity.Error, isEnabledByDefault: true);
}
