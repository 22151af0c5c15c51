using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Contracts;

/// <summary>The diagnostics for contract files.</summary>
static class ContractRules
{
    const string Update = "dotnet build -p:GrainContracts=update";

    public static readonly DiagnosticDescriptor Incompatible = Rule(
        "ACTOR015", DiagnosticSeverity.Error, "A change is incompatible with the contract file",
        "{0}. {1}. If no deployed code or stored data needs the old contract, run 'dotnet build -p:GrainContracts=accept'.");

    public static readonly DiagnosticDescriptor Outdated = Rule(
        "ACTOR016", DiagnosticSeverity.Warning, "The contract file is out of date",
        ContractFile.Name + " does not record a compatible change to {0}. Run '" + Update + "', and check the file in.");

    public static readonly DiagnosticDescriptor Invalid = Rule("ACTOR017", DiagnosticSeverity.Error, "The contract cannot be checked", "{0}");

    public static readonly DiagnosticDescriptor Missing = Rule(
        Outdated.Id, DiagnosticSeverity.Warning, "The contract file is missing",
        "The project has no " + ContractFile.Name + ", so a rename can lose stored data. Run '" + Update + "', and check the file in.");

    static DiagnosticDescriptor Rule(string id, DiagnosticSeverity severity, string title, string text) =>
        new(id, title, text, "ActorCluster", severity, isEnabledByDefault: true);
}

/// <summary>An incompatible change.</summary>
/// <param name="Location">The changed declaration, or the line of the contract file if the project does not have the declaration.</param>
/// <param name="Change">What changed.</param>
/// <param name="Fix">The compatible way to make the change.</param>
sealed record Break(Location? Location, string Change, string Fix);
