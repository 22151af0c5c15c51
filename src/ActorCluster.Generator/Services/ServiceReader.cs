using ActorCluster.Generator.Protos;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Services;

/// <summary>Resolves the C# classes of the messages that services use, and finds the problems that prevent a service from becoming a grain.</summary>
sealed class ServiceReader(IReadOnlyList<ProtoFile> files, IReadOnlyList<ProtoText> texts, Compilation compilation)
{
    const string Caller = "ActorCluster.IGrainCaller";
    const string Grain = "ActorCluster.Grains.ReplicatedGrain`1";

    readonly Dictionary<string, string> _classes = files.SelectMany(f => f.Messages).GroupBy(m => m.FullName).ToDictionary(
        g => g.Key,
        g => g.First().Class);
    readonly INamedTypeSymbol? _grain = compilation.GetTypeByMetadataName(Grain);

    /// <param name="implemented">The names of the services whose base classes the project's classes derive from.</param>
    public IEnumerable<Service> ReadAll(IEnumerable<string> implemented)
    {
        if (compilation.GetTypeByMetadataName(Caller) is null) return [];
        var own = files.SelectMany(f => f.Services.Where(s => !IsGrpcService(f, s)).Select(s => Read(f, s))).ToList();
        if (_grain is null) return own;
        return own.Concat(
            from name in implemented.Except(own.Select(s => s.Name))
            from service in ReferencedServices.Find(name, compilation)
            select service with { Problems = ConflictsOf(service).ToItems() });
    }

    IEnumerable<Problem> ConflictsOf(Service service) =>
        from method in service.Methods
        let member = TakenBy(method.Name)
        where member is not null
        select new Problem(Rules.NameIsTaken, new[] { $"{service.FullName}.{method.Name}", member }.ToItems());

    /// <summary>
    /// Returns whether a service is meant for gRPC rather than for a grain: it has a streaming method, and gRPC code was generated for it.
    /// </summary>
    bool IsGrpcService(ProtoFile file, ProtoService service) =>
        service.Methods.Any(m => m.Streams)
        && compilation.GetTypeByMetadataName(file.Namespace.Length == 0 ? service.Name : $"{file.Namespace}.{service.Name}") is { IsStatic: true };

    Service Read(ProtoFile file, ProtoService service)
    {
        var text = texts.FirstOrDefault(t => t.Is(file.Path));
        var fullName = file.Package.Length == 0 ? service.Name : $"{file.Package}.{service.Name}";
        var problems = new List<Problem>();
        var methods = new List<ServiceMethod>();
        foreach (var method in service.Methods)
        {
            var place = text?.Find($"{service.Name}.{method.Name}");
            var name = PascalCase(method.Name);
            if (method.Streams) Add(Rules.Streams, $"{fullName}.{method.Name}");
            else if (_grain is not null && (service.Methods.Any(m => PascalCase(m.Name) + "Async" == name) ? name : TakenBy(name)) is { } member)
                Add(Rules.NameIsTaken, $"{fullName}.{method.Name}", member);
            else if (ClassOf(method.Message, file) is not { } message)
                Add(Rules.UnknownMessage, $"{fullName}.{method.Name}", method.Message.TrimStart('.'));
            else if (ClassOf(method.Reply, file) is not { } reply)
                Add(Rules.UnknownMessage, $"{fullName}.{method.Name}", method.Reply.TrimStart('.'));
            else methods.Add(new(name, $"/{fullName}/{method.Name}", message, reply, method.IsReadOnly, method.IsDeprecated, place?.Comment ?? ""));

            void Add(DiagnosticDescriptor rule, params string[] arguments) =>
                problems.Add(place is null ? new(rule, arguments.ToItems()) : new(rule, arguments.ToItems(), text!.Path, place.Span, place.Lines));
        }

        return new(
            file.Namespace, PascalCase(service.Name), fullName, file.IsPublic, service.IsDeprecated, text?.Find(service.Name)?.Comment ?? "",
            _grain is not null, methods.ToItems(), problems.ToItems());
    }

    string? ClassOf(string message, ProtoFile file)
    {
        if (_classes.TryGetValue(message, out var known)) return known;

        // The message is in another assembly. Only the declaring file shows which part of the name is the package, so try each split.
        var parts = message.TrimStart('.').Split('.');
        foreach (var import in file.Imports)
        {
            for (var package = parts.Length - 1; package >= 0; package--)
            {
                var scope = import.Length == 0 ? "" : import + ".";
                if (compilation.GetTypeByMetadataName(scope + string.Join("+Types+", parts.Skip(package))) is { } found)
                    return found.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the base class member that conflicts with a method name, or null. A method may overload another method, but it may not have the name
    /// of a property or of the two methods that the runtime calls.
    /// </summary>
    string? TakenBy(string name)
    {
        for (var type = _grain; type is not null; type = type.BaseType)
        {
            foreach (var member in type.GetMembers().Where(m => !m.IsImplicitlyDeclared))
            {
                if (member.DeclaredAccessibility == Accessibility.Private) continue;
                if (member is IMethodSymbol ? member.IsVirtual && member.Name == name + "Async" : member.Name == name) return member.Name;
            }
        }

        return null;
    }

    static string PascalCase(string name) =>
        string.Concat(name.Split('_').Where(part => part.Length > 0).Select(part => char.ToUpperInvariant(part[0]) + part.Substring(1)));
}
