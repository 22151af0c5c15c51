using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.Protos;
using ActorCluster.Generator.Services;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator;

/// <summary>Generates typed grains and grain references from the services in .proto files and from C# interfaces.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class TypedGrainGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var files = context.SyntaxProvider
            .CreateSyntaxProvider(static (node, _) => EmbeddedDescriptors.IsCandidate(node), static (found, _) =>
                EmbeddedDescriptors.Read((ClassDeclarationSyntax)found.Node))
            .Where(static file => file is not null)
            .Collect();
        var texts = context.AdditionalTextsProvider.Select(ProtoText.Read).Where(static text => text is not null).Collect();
        var implemented = context.SyntaxProvider
            .CreateSyntaxProvider(static (node, _) => ReferencedServices.IsCandidate(node), ReferencedServices.ReadMissingBase)
            .Where(static name => name is not null)
            .Collect();
        var services = files.Combine(texts).Combine(context.CompilationProvider).Combine(implemented).SelectMany(static (given, _) =>
        {
            var (((protos, sources), compilation), names) = given;
            return new ServiceReader(protos!, sources!, compilation).ReadAll(names!);
        });
        context.RegisterSourceOutput(services, static (output, service) =>
        {
            foreach (var problem in service.Problems) output.ReportDiagnostic(problem.ToDiagnostic());
            if (service.Problems.Count == 0) output.AddSource($"{service.FullName}.g.cs", ServiceWriter.Write(service));
        });

        var contracts = context.SyntaxProvider
            .CreateSyntaxProvider(static (node, _) => InterfaceReader.IsCandidate(node), InterfaceReader.Read)
            .Where(static contract => contract is not null);
        context.RegisterSourceOutput(contracts, static (output, contract) =>
        {
            foreach (var problem in contract!.Problems) output.ReportDiagnostic(problem.ToDiagnostic());
            if (contract.Problems.Count == 0) output.AddSource(contract.FileName, InterfaceWriter.Write(contract));
        });

        var misplaced = context.SyntaxProvider
            .ForAttributeWithMetadataName("ActorCluster.OneWayAttribute", static (_, _) => true, InterfaceReader.CheckOneWay)
            .Where(static problem => problem is not null);
        context.RegisterSourceOutput(misplaced, static (output, problem) => output.ReportDiagnostic(problem!.ToDiagnostic()));
    }
}
