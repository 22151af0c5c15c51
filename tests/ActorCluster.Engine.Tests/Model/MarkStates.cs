namespace ActorCluster.Engine.Tests.Model;

/// <summary>A JSON state with a list of marks. The implementations differ in how the runtime copies them and detects their changes.</summary>
interface IMarkState
{
    IList<int> Load();

    /// <summary>Stores the result of <see cref="Load"/>, unless that is changed in place.</summary>
    void Save(IList<int> marks)
    {
    }

    void Pad(string padding);
}

sealed class JsonMarks : IMarkState
{
    public List<int> Marks { get; set; } = [];

    public string Padding { get; set; } = "";

    public IList<int> Load() => Marks;

    public void Pad(string padding) => Padding = padding;
}

/// <summary>Has a record that looks immutable. It is changed by reflection, as a configuration binder does, and replaced with <c>with</c>.</summary>
sealed class InitOnlyMarks : IMarkState
{
    public Content Current { get; set; } = new("", "");

    public IList<int> Load() => [.. Current.Marks.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)];

    public void Save(IList<int> marks) => typeof(Content).GetProperty(nameof(Content.Marks))!.SetValue(Current, string.Join(',', marks));

    public void Pad(string padding) => Current = Current with { Padding = padding };

    public sealed record Content(string Marks, string Padding);
}

/// <summary>Has only a private field, which is a struct.</summary>
sealed class PrivateMarks : IMarkState
{
    (List<int> Marks, string Padding) _content = ([], "");

    /// <summary>Gets the marks. A read-only method may change a private field that no public member shows.</summary>
    public int[] Marks => [.. _content.Marks];

    public IList<int> Load() => _content.Marks;

    public void Pad(string padding) => _content.Padding = padding;
}

/// <summary>Has a derived type and a shared object, so the runtime deserializes it instead of copying it.</summary>
sealed class PolymorphicMarks : IMarkState
{
    public Part Content { get; set; } = new ListPart();

    public List<int>? Alias { get; set; }

    public string Padding { get; set; } = "";

    public IList<int> Load() => ((ListPart)Content).Marks;

    public void Save(IList<int> marks)
    {
        Alias ??= (List<int>)Load();
        Assert.Same(Load(), Alias);
    }

    public void Pad(string padding) => Padding = padding;

    public abstract class Part;

    public sealed class ListPart : Part
    {
        public List<int> Marks { get; } = [];
    }
}
