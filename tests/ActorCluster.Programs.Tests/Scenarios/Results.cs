using ActorCluster.Protocol;

namespace Programs.Scenarios;

/// <summary>Turns replies and failures into text that does not depend on the wording of messages.</summary>
static class Results
{
    public static async Task<string> OfAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return $"{await call()}";
        }
        catch (RequestFailedException e)
        {
            return $"{e.Error}";
        }
    }
}
