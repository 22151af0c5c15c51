using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds what can differ between a run of workflow code and its replay.</summary>
static class Nondeterminism
{
    public static Diagnostic? Check(IOperation operation, INamedTypeSymbol owner)
    {
        if (UnstableInputs.MemberOf(operation) is not { ContainingType: not null } member) return null;
        var input = HashOrder.ComputesHash(operation)
            ? "differs between processes. Use a stable hash, such as SHA256, or return the value from flow.Step."
            : DescribeInput(member);
        if (input is not null && IsOnlyLogged(operation)) return null;
        if ((input ?? ThreadEscapes.Describe(operation, member) ?? ForeignCalls.Describe(operation, owner)) is not { } problem) return null;
        var mayBeCorrect = input is null
            ? ThreadEscapes.ReadsResult(member) || ForeignCalls.ReadsService(operation, owner)
            : UsesMachine(member) && InitializesStatic(operation);
        var name = operation is IObjectCreationOperation ? $"new {member.ContainingType.Name}" : GrainSymbols.Display(member);
        return (mayBeCorrect ? WorkflowRules.PossiblyNondeterministic : WorkflowRules.Nondeterministic).At(operation, name, problem);
    }

    /// <summary>Returns whether a value goes straight to a logger, so that nothing in the workflow depends on it.</summary>
    static bool IsOnlyLogged(IOperation value) => !GrainSymbols.IsTask(value.Type) && value.Ancestors()
        .TakeWhile(outer => outer is not (IAssignmentOperation or IBlockOperation))
        .Any(outer => outer is IArgumentOperation { Parameter.ContainingType.Name: "LoggerExtensions" });

    /// <summary>A static member that is read from the environment once is a setting, like the options that a workflow can inject.</summary>
    static bool InitializesStatic(IOperation value) => value.Ancestors().LastOrDefault() switch
    {
        IFieldInitializerOperation initializer => initializer.InitializedFields.All(field => field.IsStatic),
        IPropertyInitializerOperation initializer => initializer.InitializedProperties.All(property => property.IsStatic),
        _ => false,
    };

    static string? DescribeInput(ISymbol member) => UnstableInputs.SourceOf(member) switch
    {
        UnstableInputs.Clock => "reads the clock. Use flow.Now.",
        UnstableInputs.Randomness => "is random. Use flow.NewGuid(), or return the value from flow.Step.",
        _ when SymbolRules.NameOf(member.ContainingType) == "ActorCluster.RequestContext" =>
            "works only inside a step or a call. Move it there, or pass the value in the input.",
        _ => UsesMachine(member) ? "depends on the machine that runs it. Move it into flow.Step." : null,
    };

    static bool UsesMachine(ISymbol member) => (SymbolRules.NameOf(member.ContainingType), member.Name)
        is ("System.Environment", not "NewLine")
        or ("System.TimeZoneInfo", "Local")
        or ("System.IO.File" or "System.IO.Directory" or "System.IO.DriveInfo" or "System.Diagnostics.Process", _)
        or ("System.IO.FileInfo" or "System.IO.DirectoryInfo" or "System.IO.FileSystemInfo", not (".ctor" or "Name" or "FullName" or "Extension"))
        or ("System.IO.Path", "Exists" or "GetTempPath" or "GetTempFileName" or "GetRandomFileName")
        || OpensFile(member);

    static bool OpensFile(ISymbol member) => member is IMethodSymbol { MethodKind: MethodKind.Constructor } constructor
        && SymbolRules.NameOf(member.ContainingType) is "System.IO.FileStream" or "System.IO.StreamReader" or "System.IO.StreamWriter"
        && constructor.Parameters.Any(parameter => parameter.Name == "path");
}
