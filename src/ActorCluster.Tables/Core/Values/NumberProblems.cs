namespace ActorCluster.Tables.Values;

/// <summary>Amazon DynamoDB's error messages for invalid numbers.</summary>
static class NumberProblems
{
    /// <param name="problem">The reason why the number is invalid.</param>
    /// <param name="text">The number, as the client wrote it.</param>
    public static string Text(NumberProblem problem, string text) => problem switch
    {
        NumberProblem.TooPrecise => "Attempting to store more than 38 significant digits in a Number",
        NumberProblem.TooLarge => "Number overflow. Attempting to store a number with magnitude larger than supported range",
        NumberProblem.TooSmall => "Number underflow. Attempting to store a number with magnitude smaller than supported range",
        _ => $"The parameter cannot be converted to a numeric value: {text}",
    };
}
