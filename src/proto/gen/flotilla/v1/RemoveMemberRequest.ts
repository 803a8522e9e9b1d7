// Original file: proto/flotilla/v1/admin.proto


export interface RemoveMemberRequest {
  'group'?: (string);
  'name'?: (string);
  /**
   * Removes the member even if the group then loses its ability to survive one more broker failure.
   */
  'force'?: (boolean);
  /**
   * Adds the member again as a learner, with its disk, as soon as the removal is committed.
   */
  'keepAsLearner'?: (boolean);
}

export interface RemoveMemberRequest__Output {
  'group': (string);
  'name': (string);
  /**
   * Removes the member even if the group then loses its ability to survive one more broker failure.
   */
  'force': (boolean);
  /**
   * Adds the member again as a learner, with its disk, as soon as the removal is committed.
   */
  'keepAsLearner': (boolean);
}
