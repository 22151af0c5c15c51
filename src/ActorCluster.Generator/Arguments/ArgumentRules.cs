using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Arguments;

/// <summary>The diagnostics for arguments that the runtime's methods accept, but that do not do what they appear to do.</summary>
static class ArgumentRules
{
    public static readonly DiagnosticDescriptor UnawaitedDelegate = MisuseRules.Error(
        "ACTOR070", "The asynchronous work of a delegate is not awaited",
        "{0} does not wait for the asynchronous work of this delegate, so its later changes and its exceptions are lost. {1}");

    public static readonly DiagnosticDescriptor AwaitedRecordedResult = MisuseRules.Error(
        "ACTOR071", "Code follows the await of a recorded call's result",
        "{0} only records its calls, so their results never arrive, and the code after '{1}' never runs. Make the call without awaiting it.");

    public static readonly DiagnosticDescriptor GuidAsText = MisuseRules.Error(
        "ACTOR072", "A Guid key is passed as text",
        "This text has hyphens, so it names another grain than GetGrain does for the same Guid. Pass the Guid itself, or write ToString(\"D\") "
            + "if the grain's identity has hyphens.");

    /// <summary>The subscribers of an event can have text keys, which the publisher does not show.</summary>
    public static readonly DiagnosticDescriptor GuidAsEventKey = GuidAsText.AsWarning();

    /// <summary>Returns whether a symbol belongs to one of the ActorCluster packages that the compilation uses.</summary>
    public static bool IsOfRuntime(ISymbol symbol) =>
        symbol.DeclaringSyntaxReferences.IsEmpty && symbol.ContainingAssembly?.Name.Split('.')[0] == "ActorCluster";
}
