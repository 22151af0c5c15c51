namespace EdgeControlPlane.Tests;

/// <summary>Generates random inputs for property tests. A seed reproduces them.</summary>
sealed class Draws(int seed)
{
    readonly Random _random = new(seed);

    public static TheoryData<int> Seeds(int count) => [.. Enumerable.Range(1, count)];

    public int Number(int below) => _random.Next(below);

    public bool Chance(double of) => _random.NextDouble() < of;

    public T Of<T>(params T[] all) => all[_random.Next(all.Length)];

    public T[] Shuffled<T>(IEnumerable<T> all)
    {
        var mixed = all.ToArray();
        _random.Shuffle(mixed);
        return mixed;
    }

    public static FunctionVersion Version(string function, int version) => new()
    {
        FunctionId = function,
        Version = version,
        Hash = $"{function}-{version}",
        SizeBytes = 100,
        Entrypoint = "handle",
        MemoryPages = 16,
        MaxExecutionMs = 1000,
    };

    public Target Target(int functions, int schemas, long revision)
    {
        var some = Shuffled(Enumerable.Range(0, functions)).Where(_ => Chance(0.7));
        return new Target(revision, schemas, [.. some.Select(i => new Assignment($"d{i}", Version($"f{i}", 1 + Number(3)), null))], []);
    }
}
