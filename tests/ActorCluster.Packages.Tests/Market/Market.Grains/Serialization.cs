namespace Market.Grains;

public sealed class NotesGrain : Grain<Notebook>, INotes
{
    public Task<Notebook> Add(Note note, string tag)
    {
        State.Add(note, tag);
        return Task.FromResult(State);
    }
}
