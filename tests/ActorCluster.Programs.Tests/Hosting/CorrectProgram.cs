namespace Programs.Hosting;

/// <summary>Calls the grains or the workflow of one small application, and checks their results.</summary>
abstract class CorrectProgram
{
    public static IReadOnlyList<CorrectProgram> All { get; } =
    [
        .. typeof(CorrectProgram).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(CorrectProgram)) && !type.IsAbstract)
            .Select(type => (CorrectProgram)Activator.CreateInstance(type)!)
            .OrderBy(program => program.Name, StringComparer.Ordinal),
    ];

    /// <summary>Gets the programs whose name contains the environment variable <c>PROGRAMS</c>, or all of them.</summary>
    public static IEnumerable<CorrectProgram> Selected =>
        All.Where(program => program.Name.Contains(Environment.GetEnvironmentVariable("PROGRAMS") ?? "", StringComparison.Ordinal));

    public string Name => GetType().FullName!["Programs.".Length..];

    /// <summary>Adds the application's services, which may differ after the restart. The host registers all grains.</summary>
    public virtual void Configure(IServiceCollection services, bool isRestarted)
    {
    }

    /// <summary>Runs once before the restart, and again on the same identities after it.</summary>
    public abstract Task RunAsync(Run run);
}
