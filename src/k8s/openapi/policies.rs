//! Evaluates the CEL expressions of an admission policy for one request.
//!
//! Source: kubernetes.io, "Validating Admission Policy" and "Mutating Admission Policy".

use serde_json::{Map, Value, json};

/// The `spec` of a policy, and what its expressions read.
pub(crate) struct Evaluation<'a> {
    spec: &'a Value,
    /// `object`, `request` and the other variables of the API server.
    inputs: Map<String, Value>,
    /// Questions to the authorizer that are true for this request.
    granted: &'a [&'a str],
}

impl<'a> Evaluation<'a> {
    /// `None` if a match condition excludes the request.
    pub fn start(
        spec: &'a Value,
        inputs: Map<String, Value>,
        granted: &'a [&'a str],
    ) -> Result<Option<Self>, String> {
        let mut this = Self { spec, inputs, granted };
        for condition in entries(&spec["matchConditions"]) {
            if this.run(&condition["expression"])? != true {
                return Ok(None);
            }
        }

        this.define_variables();
        Ok(Some(this))
    }

    /// A variable that fails is an error only for the expressions that read it.
    fn define_variables(&mut self) {
        self.inputs.insert("variables".into(), json!({}));
        for variable in entries(&self.spec["variables"]) {
            let value = self.run(&variable["expression"]);
            if let (Some(name), Ok(value)) = (variable["name"].as_str(), value) {
                self.inputs["variables"][name] = value;
            }
        }
    }

    /// The API server evaluates a message and its variables without the authorizer. If that fails,
    /// it uses the fixed message.
    fn message(&self, validation: &Value) -> Value {
        let mut blind = Self { spec: self.spec, inputs: self.inputs.clone(), granted: &[] };
        blind.define_variables();
        blind
            .run(&validation["messageExpression"])
            .unwrap_or_else(|_| validation["message"].clone())
    }

    /// The message of the first validation that fails.
    pub fn refusal(&self) -> Result<Option<String>, String> {
        for validation in entries(&self.spec["validations"]) {
            if self.run(&validation["expression"])? == true {
                continue;
            }

            let message = self.message(validation);
            return Ok(Some(message.as_str().unwrap_or("refused").to_owned()));
        }
        Ok(None)
    }

    /// The object after the policy's JSON patches. Other mutations only add labels of the bundle.
    pub fn mutated(mut self) -> Result<Value, String> {
        for mutation in entries(&self.spec["mutations"]) {
            let Some(expression) = mutation["jsonPatch"]["expression"].as_str() else { continue };

            // The engine has no message types, so each `JSONPatch` is built as a map.
            let as_maps = expression
                .replace("JSONPatch{op:", "{'op':")
                .replace(", path:", ", 'path':")
                .replace(", value:", ", 'value':");
            let operations = self.run(&as_maps.into())?;

            let patch: json_patch::Patch =
                serde_json::from_value(operations).map_err(|error| error.to_string())?;
            json_patch::patch(&mut self.inputs["object"], &patch)
                .map_err(|error| error.to_string())?;
        }
        Ok(self.inputs["object"].take())
    }

    fn run(&self, expression: &Value) -> Result<Value, String> {
        let mut text = expression.as_str().ok_or("an expression is missing")?.to_owned();
        for question in self.granted {
            text = text.replace(question, "true");
        }
        evaluate(&text, &self.inputs)
    }
}

fn entries(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

#[cfg(feature = "cel")]
fn evaluate(expression: &str, inputs: &Map<String, Value>) -> Result<Value, String> {
    super::expressions::Evaluator::default().evaluate_json(expression, inputs)
}

#[cfg(not(feature = "cel"))]
fn evaluate(_: &str, _: &Map<String, Value>) -> Result<Value, String> {
    Err("this build cannot evaluate CEL".into())
}
